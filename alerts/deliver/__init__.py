"""Step 4, deliver: checks prices once more, and sends reports by email, to channels and in summaries."""
