"""Scores the sentiment and frustration of customers' texts with a multilingual model.

`python -m journeyd.sentiment` runs the scorer as a worker. It needs the extra `journeyd[sentiment]`.
"""
