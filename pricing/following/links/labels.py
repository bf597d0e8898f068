"""Texts about links to price lists."""

UNNAMED_FILE = "price list"

FORBIDDEN = "The robots.txt of {host} does not allow us to download this file. Download it and upload it instead."
PRIVATE = (
    "This file is private. Ask the merchant for a link that works without signing in, or download the file and upload"
    " it instead."
)
DENIED = (
    "This file is private, or its site denies us access (HTTP {status}). Ask the merchant for a link that works without"
    " signing in, or download the file and upload it instead."
)
DELETED = "This file has been deleted, or the link is wrong. Ask the merchant for the current link."
OVER_QUOTA = (
    "The file’s host has paused downloads because there were too many. Try again tomorrow, or ask the merchant for the"
    " file and upload it."
)
NOT_SCANNED = (
    "Google Drive could not scan this file for viruses, and did not send it. Download it and upload it instead."
)
PDF = "This file is a PDF, which we cannot read. Ask the merchant for the list as an Excel or CSV file."
WEB_PAGE = (
    "This link leads to a web page instead of a file. Open it and copy the link of the spreadsheet, or download the"
    " file and upload it."
)
FOLDER = "This link leads to a folder. Open the price list in it, and copy the link of that file."
NO_SPREADSHEET = (
    "This link does not lead to a shared spreadsheet. Ask the merchant for a link to the list as a Google Sheet, or as"
    " an Excel or CSV file."
)
