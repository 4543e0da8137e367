"""Computes `reference.json`: the errors of the `lifetimes` package on the CDNOW purchases.

BG/NBD and Gamma-Gamma are fitted to 39 weeks, and predict each customer's purchases and their value
in the next 39 weeks. The purchases of one day count as one.

    pip install lifetimes==0.11.3
    python reference.py CDNOW_master.txt > reference.json
"""

import importlib
import json
import sys

# These packages are not among the test tools, so the type checker must not look for them.
lifetimes, pandas = (importlib.import_module(name) for name in ("lifetimes", "pandas"))

CALIBRATION_END = pandas.Timestamp("1997-09-30")
HOLDOUT_DAYS = 273


def errors(path: str, sample_every: int) -> dict[str, float]:
    """The root mean square errors for the customers whose id is a multiple of `sample_every`."""
    rows = pandas.read_csv(path, sep=r"\s+", header=0, names=["id", "date", "items", "value"])
    rows = rows[rows.id % sample_every == 0]
    rows = rows.assign(date=pandas.to_datetime(rows.date.astype(str)))
    days = rows.groupby(["id", "date"]).value.sum().reset_index()
    past = days[days.date <= CALIBRATION_END].groupby("id")
    repeats = past.size() - 1
    recency = (past.date.max() - past.date.min()).dt.days
    age = (CALIBRATION_END - past.date.min()).dt.days
    mean_value = (past.value.sum() - past.value.first()) / repeats.clip(lower=1)

    counts = lifetimes.BetaGeoFitter().fit(repeats, recency, age)
    has_value = mean_value > 0
    values = lifetimes.GammaGammaFitter().fit(repeats[has_value], mean_value[has_value])
    purchases = counts.predict(HOLDOUT_DAYS, repeats, recency, age)
    value = purchases * values.conditional_expected_average_profit(repeats, mean_value)
    assert value.notna().all()
    rate, scale = counts.params_["r"] + repeats, counts.params_["alpha"] + age
    buys_if_alive = 1 - (scale / (scale + HOLDOUT_DAYS)) ** rate
    churn_risk = 1 - counts.conditional_probability_alive(repeats, recency, age) * buys_if_alive

    future = days[days.date > CALIBRATION_END].groupby("id").value.agg(["size", "sum"])
    future = future.reindex(repeats.index, fill_value=0)
    return {
        "customers": len(repeats),
        "mean churn risk": round(float(churn_risk.mean()), 4),
        "purchases": round(float(((purchases - future["size"]) ** 2).mean() ** 0.5), 4),
        "value": round(float(((value - future["sum"]) ** 2).mean() ** 0.5), 2),
    }


if __name__ == "__main__":
    print(json.dumps({f"every {n}": errors(sys.argv[1], n) for n in (1, 10)}, indent=2))
