"""Takes the webhooks of shop systems. Each system reads its own in shops/."""
