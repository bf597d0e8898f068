"""Sets up a new site, and shows operators the emails that it cannot send. Their Shops page is in pricing/following/."""
