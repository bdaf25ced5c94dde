# Whether a learned line of known_hosts stays beside the pinned lines. The hash is from `ssh-keygen -H` for kvm-host-1.

another key of a pinned host:
  learned: 'h1 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: false

the pinned key:
  learned: 'h1 ssh-ed25519 P'
  pinned: 'h1 ssh-ed25519 P comment'
  stays: true

one of two pinned keys:
  learned: 'h1 ssh-rsa L'
  pinned: "h1 ssh-ed25519 P\nh1 ssh-rsa L"
  stays: true

one of two names is pinned:
  learned: 'h1,10.0.0.1 ssh-rsa L'
  pinned: '10.0.0.1 ssh-ed25519 P'
  stays: false

another host:
  learned: 'h2 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: true

a name in upper case:
  learned: 'H1 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: false

a pinned pattern:
  learned: 'h1.dc ssh-rsa L'
  pinned: '*.dc ssh-ed25519 P'
  stays: false

a host that the pinned pattern excludes:
  learned: 'h1.dc ssh-rsa L'
  pinned: '*.dc,!h1.dc ssh-ed25519 P'
  stays: true

a learned pattern:
  learned: 'h?.dc ssh-rsa L'
  pinned: 'h1.dc ssh-ed25519 P'
  stays: false

the same port:
  learned: '[h1]:2222 ssh-rsa L'
  pinned: '[h1]:2222 ssh-ed25519 P'
  stays: false

another port:
  learned: '[h1]:2222 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: true

a pinned certificate authority:
  learned: 'h1 ssh-rsa L'
  pinned: '@cert-authority h1 ssh-ed25519 P'
  stays: true

a revoked key:
  learned: '@revoked h1 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: true

a comment:
  learned: '# h1 ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: true

a line without a key:
  learned: 'nonsense'
  pinned: 'h1 ssh-ed25519 P'
  stays: true

the learned hash of a pinned host:
  learned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-rsa L'
  pinned: 'kvm-host-1 ssh-ed25519 P'
  stays: false

the learned hash of another host:
  learned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-rsa L'
  pinned: 'kvm-host-2 ssh-ed25519 P'
  stays: true

the pinned hash of a learned host:
  learned: 'kvm-host-1 ssh-rsa L'
  pinned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-ed25519 P'
  stays: false

the pinned hash of another host:
  learned: 'kvm-host-2 ssh-rsa L'
  pinned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-ed25519 P'
  stays: true

equal hashes:
  learned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-rsa L'
  pinned: '|1|QmOWRGtEzSkkouq3R3s+UuT3GnY=|sECKtlqsPUMnhydBJ6eCf5bl80Y= ssh-ed25519 P'
  stays: false

an invalid hash:
  learned: '|1|not base64|x ssh-rsa L'
  pinned: 'h1 ssh-ed25519 P'
  stays: true
