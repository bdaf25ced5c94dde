# Renamed and removed values of chart 0.2.6. Rendering fails with these messages; all other values of 0.2.6 still work.
# A group with `when` is accepted while that member is empty or false.
- {old: opennebula.monitorAddress, new: monitord.advertisedAddress}
- {old: ssh.privateKey, why: "put the key into a Secret and name it in ssh.existingSecret"}
- {old: ssh.publicKey, why: "the public key is derived from the private one"}
- {old: mariadb.auth.password, why: "put the passwords into a Secret and name it in mariadb.auth.existingSecret"}
- {old: mariadb.auth.rootPassword, why: "put the passwords into a Secret and name it in mariadb.auth.existingSecret"}
- {old: fireedgeProxy, when: publicURL, why: "the web interface no longer needs a proxy"}
- {old: vnm, when: tproxy.enabled, why: "configure the transparent proxy on the hypervisors, see docs/hypervisors.md"}
