"""k-means: Lloyd's algorithm from k-means++ starts (Arthur and Vassilvitskii 2007), the best of ``n_init`` by inertia.
"""

from __future__ import annotations

import warnings

import numpy as np
from sklearn.cluster import KMeans
from sklearn.exceptions import ConvergenceWarning

from pipeline_algorithms import (
    MISSING,
    Array,
    Cost,
    Input,
    InvalidInput,
    InvalidParameters,
    Parameters,
    Result,
    TooFewValues,
    algorithm,
    in_place,
)

_COUNT = {"type": "integer", "minimum": 1, "maximum": 1000, "description": "The number of clusters"}


@algorithm(
    version="1.3",
    parameters={
        "k": _COUNT,
        "n_clusters": {**_COUNT, "description": "An alias for k"},
        "n_init": {"type": "integer", "minimum": 1, "maximum": 100, "default": 10, "description": "The number of initializations; the best result is used"},
        "max_iter": {"type": "integer", "minimum": 1, "maximum": 10000, "default": 300},
        "seed": {"type": "integer", "minimum": 0, "maximum": 4294967295, "default": 0},
        "standardize": {
            "type": "boolean", "default": False,
            "description": "Scale each column by its standard deviation. Centers are returned on the original scale, but the inertia is not",
        },
        "missing": MISSING,
    },
    cost=Cost(fixed_ms=20, per_value_us=5),
    source="Lloyd 1982; initialization: Arthur and Vassilvitskii 2007 (scikit-learn)",
    complexity="O(n · k · c · i) per initialization, c columns, i iterations",
)  # fmt: skip
def kmeans(given: Input, params: Parameters) -> Result:
    """Clusters points with k-means and returns each point's label, the centers and the inertia (the sum of squared
    distances to the nearest center). Clusters are numbered in the order of their centers.
    """
    k = params.get("k", params.get("n_clusters"))
    if k is None:
        raise InvalidParameters("/k", "k (or n_clusters) is required")
    if params.get("n_clusters", k) != k:
        raise InvalidParameters(
            "/n_clusters", f"k is {k} and n_clusters is {params['n_clusters']}. Specify only one of them."
        )
    names, points, kept = given.known(params["missing"])
    if len(points) < k:
        raise TooFewValues(k, len(points))
    scale = _spread(points) if params["standardize"] else np.ones(points.shape[1])
    with warnings.catch_warnings():
        # Of clusters without a point, which are refused below.
        warnings.simplefilter("ignore", ConvergenceWarning)
        fitted = KMeans(
            n_clusters=k, n_init=params["n_init"], max_iter=params["max_iter"], random_state=params["seed"]
        ).fit(points / scale)
    sizes = np.bincount(fitted.labels_, minlength=k)
    if not sizes.all():
        raise InvalidInput(f"{k} clusters need {k} distinct points, but there are {len(np.unique(points, axis=0))}.")
    # scikit-learn's numbering depends on its version. The means of the members depend only on the clusters.
    means = [np.bincount(fitted.labels_, weights=column) / sizes for column in points.T]
    order = np.lexsort(means[::-1])
    return {
        "labels": in_place(np.argsort(order)[fitted.labels_], kept),
        "centers": fitted.cluster_centers_[order] * scale,
        "columns": names,
        "sizes": sizes[order].tolist(),
        "inertia": fitted.inertia_,
        "iterations": fitted.n_iter_,
        "n": len(points),
    }


def _spread(points: Array) -> Array:
    """Standard deviations of the columns; one that does not vary stays as it is."""
    deviations = points.std(axis=0)
    return np.where(deviations > 0, deviations, 1.0)
