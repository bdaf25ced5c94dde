# The platform chooses users and groups.
global:
  openshift:
    enabled: true
