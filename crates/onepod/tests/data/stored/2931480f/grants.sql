REPLACE INTO `system_attributes` VALUES ('ONEPOD_GRANTS_','<FILES><![CDATA[]]></FILES>');
REPLACE INTO `system_attributes` VALUES ('ONEPOD_GRANTS_1','<FILES><![CDATA[/srv/own/Schlüssel /srv/more/key]]></FILES>');
REPLACE INTO `system_attributes` VALUES ('ONEPOD_GRANTS_EARLIER_USER_2','<FILES><![CDATA[/srv/own/Schlüssel]]></FILES>');
REPLACE INTO `system_attributes` VALUES ('ONEPOD_GRANTS_EARLIER_VM_0','<FILES><![CDATA[/srv/own/Schlüssel]]></FILES>');
REPLACE INTO `system_attributes` VALUES ('ONEPOD_GRANTS_TEMPLATES','<FILES><![CDATA[/srv/more/key /srv/more/$UNAME]]></FILES>');
