"""The code that tests share. README.md lists it."""
