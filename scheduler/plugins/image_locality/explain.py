"""The explanations of the ImageLocality plugin."""

from __future__ import annotations

from typing import Final

from scheduler.framework.explain.interface import ScoreExplainer, ScorePair
from scheduler.plugins.image_locality.plugin import images_of

_MIB: Final = 1 << 20


class ImageLocalityExplainer(ScoreExplainer):
    """Explains image locality scores."""

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the sizes of the pod's images that the nodes have."""
        states = pair.state.nodes.images.states
        wanted = list(dict.fromkeys(images_of(pair.pod.shape)))
        sizes = [
            sum(states[name].size for name in wanted if name in states and place in states[name].rows)
            for place in pair.rows
        ]
        return f"{sizes[0] // _MIB} against {sizes[1] // _MIB} MiB of the pod's images already pulled"
