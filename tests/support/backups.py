"""Restores a node from a backup."""

import shutil


def restore(node, backup):
    node.end()
    shutil.rmtree(node.directory / "data")
    node.ctl("restore", backup, node.directory / "data")
    return node
