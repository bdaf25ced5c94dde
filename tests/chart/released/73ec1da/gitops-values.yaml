# For `helm template | kubectl apply` and the like: a plain Job instead of a hook.
secretsJob:
  hook: false
