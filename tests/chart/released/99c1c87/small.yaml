# Up to 200 virtual machines: the chart's defaults, with only the KVM driver. See docs/sizing.md.
hypervisors:
  drivers: [kvm]
