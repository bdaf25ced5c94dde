// A part of guards.cjs. The settings of a console come from the attributes of a virtual machine, which its owner can set.
const CONNECTION = "opennebula-guacamole/lib/ClientConnection.js";

function attach(requireOfFireEdge) {
  const { prototype } = requireOfFireEdge(CONNECTION);
  const { mergeConnectionOptions } = prototype;
  prototype.mergeConnectionOptions = function () {
    const settings = mergeConnectionOptions.call(this);
    // With `rangeports`, FireEdge runs ssh for a tunnel. Only a VNC console is on a hypervisor, whose name an administrator has chosen.
    const isOnHypervisor = this.connectionType === "vnc" && /^\d{1,5}$/.test(settings.port) && /^\w[\w.:@-]*$/.test(settings.hostname);
    if (!isOnHypervisor) delete settings.rangeports;
    // A guest gets no drive of the front-end unless the drive has a folder of its own.
    if (!settings["drive-path"]) settings["enable-drive"] = "false";
    return settings;
  };
}

module.exports = { attach, CONNECTION };
