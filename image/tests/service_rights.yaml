# `login` begins a step, by default OneFlow itself. Its `call` names the `object`, and reaches oned `as` this login. `group` is the service's.
the_document_keeps_the_login: {login: anna, call: document.update, as: anna}
oneflow_acts_as_the_owner: {call: vm.action, object: <UID>2</UID>, as: ben}
oneflow_creates_in_the_group_of_the_service: {call: template.instantiate, group: 100, as: "ben:100"}
a_group_needs_the_membership: {call: template.instantiate, group: 0, as: ben}
the_group_of_a_login_needs_it_too: {login: "ben:0", call: vm.action, as: ben}
the_owner_keeps_the_group_of_a_login: {login: "ben:1", call: vm.action, as: "ben:1"}
the_owner_gets_no_other_rights:
  {login: ben, call: vm.action, object: &earlier <UID>1</UID><USER_TEMPLATE><SERVICE_ID>7</SERVICE_ID></USER_TEMPLATE>, as: ben}
a_machine_of_an_earlier_image_continues: {call: vm.action, object: *earlier, as: serveradmin}
a_machine_of_another_service_does_not:
  {call: vm.action, object: <UID>1</UID><USER_TEMPLATE><SERVICE_ID>8</SERVICE_ID></USER_TEMPLATE>, as: ben}
a_machine_that_was_given_away_does_not:
  {login: oneadmin, call: vm.chown, object: <UID>3</UID><USER_TEMPLATE><SERVICE_ID>7</SERVICE_ID></USER_TEMPLATE>, as: ben}
an_administrator_repairs_a_machine_of_the_owner: {login: oneadmin, call: vm.recover, object: <UID>2</UID>, as: oneadmin}
an_administrator_creates_as_the_owner: {login: oneadmin, call: vrouter.instantiate, object: <UID>2</UID>, as: ben}
a_network_must_name_the_service: {login: oneadmin, call: vn.delete, object: <UID>0</UID>, as: ben}
an_unknown_call_has_the_rights_of_the_owner: {login: oneadmin, call: image.delete, object: <UID>2</UID>, as: ben}
