"""The parts of scripts/record-release.py."""
