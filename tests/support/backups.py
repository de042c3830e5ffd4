"""Restores a node from a backup."""

import shutil


def restore(node, backup):
    node.end()
    shutil.rmtree(node.folder / "data")
    node.ctl("restore", backup, node.folder / "data")
    return node
