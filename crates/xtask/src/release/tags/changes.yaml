# The image of 7.0.1, the default line's release, the state of the registry, and the changes of the tags.
- [a, "7.0.1", empty, "7.0.1-r1: set; 7.0.1: set; latest: set"]
- [c, "7.0.1", two builds, "7.0.1-r3: set; 7.0.1: set; latest: set"]
- [b, "7.0.1", two builds, "7.0.1-r2: unchanged; 7.0.1: unchanged; latest: unchanged"]
- [a, "7.0.1", two builds, "7.0.1-r1: unchanged; 7.0.1: not moved, 7.0.1-r2 is newer; latest: not moved, 7.0.1-r2 is newer"]
# Another line, an older release of the default line, and an outdated versions.json.
- [a, "7.2.0", empty, "7.0.1-r1: set; 7.0.1: set; latest: not moved, the default line's release is 7.2.0"]
- [a, "7.0.2", empty, "7.0.1-r1: set; 7.0.1: set; latest: not moved, the default line's release is 7.0.2"]
- [a, "7.0.1", newer latest, "7.0.1-r1: set; 7.0.1: set; latest: not moved, it points to 7.2.0, which is newer"]
# Completes an interrupted run.
- [b, "7.0.1", interrupted, "7.0.1-r2: unchanged; 7.0.1: set; latest: set"]
