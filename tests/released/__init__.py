from pathlib import Path

HERE = Path(__file__).parent
# The commits of the released versions, oldest first. Each has a folder here.
RELEASES = ["2be6da4", "beb14174", "df7fc0de"]
# The only one that can run beside this version.
PREVIOUS_RELEASE = RELEASES[-1]
