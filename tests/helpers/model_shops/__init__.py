"""Model shops that change, and report it by their list, their webhooks and their export as the real systems do."""
