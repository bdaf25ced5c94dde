# A section, and keys that only comments of the vendor's file have.
- - "oned"
  - "MANAGER_TIMER MAX_CONN RPC_LOG DB/CONNECTIONS DB/ENCODING DB/ERRORS_LIMIT RAFT_LEADER_HOOK/COMMAND IMAGE_ENCRYPTED_ATTR QUOTA_VM_ATTRIBUTE DEFAULT_AUTH ONEGATE_ENDPOINT"
- ["monitord", "MONITORING_INTERVAL_HOST"]
- ["rank", "DEFAULT_SCHED/RANK"]
- ["oneflow", "vn_name_template vr_name_template"]
- ["onegate", "ssl_server permissions/vm/mine"]
- ["fireedge", "auth_redirect oneks_server"]
- ["sunstone", "proxy token_remote_support use_extended_vmpool currentTimeZone langs/ja"]
