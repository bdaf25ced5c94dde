# frozen_string_literal: true

require 'open3'
require_relative 'helper'
require_relative '../drivers/guard_consoles'
require_relative '../drivers/guard_domain'

# What libvirt gets when a guest starts.
class DomainsTest < PodTest
  {
    "<graphics type='vnc' listen='0.0.0.0' port='5900'/>" => "<graphics type='vnc' listen='127.0.0.1' port='5900'/>",
    "<graphics type='spice' passwd=''/>" => "<graphics type='spice' passwd='' listen='127.0.0.1'/>",
    "<graphics type='vnc' passwd='0f3a99c1'/>" => "<graphics type='vnc' passwd='0f3a99c1' listen='127.0.0.1'/>",
    %(<graphics type="vnc"><listen type="address" address="::"/></graphics>) =>
      %(<graphics type="vnc" listen='127.0.0.1'></graphics>),
    "<graphics type='vnc' listen='0.0.0.0' passwd='a>ü'/>" => nil,
    "<graphics type='spice'><listen type='none'/></graphics>" => nil,
    "<graphics type='egl-headless'/>" => nil
  }.each do |given, expected|
    define_method("test_console #{given}") do
      assert_equal "<a>#{expected || given}</a>", OnepodGuardConsoles.confine("<a>#{given}</a>")
    end
  end

  def test_a_saved_console_keeps_its_password_or_stays_on_the_host
    console = "<graphics type='vnc' listen='0.0.0.0'%s>\n<listen type='address' address='0.0.0.0'/>\n</graphics>\n"
    closed = format(console, " passwd='a'")
    open = format(console, " passwd='0f3a99c1'") + format(console, '')
    File.chmod(0o755, write('bin/virsh', "#!/bin/sh\n[ $3 = --security-info ] && cat \"$2\""))
    output, = Open3.capture2({ 'PATH' => "#{@pod}/bin:#{ENV.fetch('PATH')}" }, 'bash', '-c',
                             ". #{IMAGE}/drivers/guard_saved_consoles.sh; bash -c 'virsh save-image-dumpxml $0' $0",
                             write('checkpoint', closed + open))
    assert_equal closed + open.gsub('0.0.0.0', '127.0.0.1'), output
  end

  {
    '2 GRAPHICS/KEYMAP de-ch' => 'accepted',
    "2 GRAPHICS/KEYMAP it's" => 'GRAPHICS/KEYMAP must be',
    '2 OS/FIRMWARE a<b' => 'OS/FIRMWARE must be',
    %(2 OS/KERNEL_CMD a='b' c="<d>") => 'accepted',
    '2 OS/KERNEL_CMD a]]>' => 'OS/KERNEL_CMD must be',
    "2 CONTEXT/START_SCRIPT echo 'a' <b" => 'accepted',
    "2 HYPERV_OPTIONS <relaxed state='on'/><stimer state='on'><direct state='on'/></stimer>" => 'accepted',
    '2 HYPERV_OPTIONS </hyperv>' => 'HYPERV_OPTIONS must be',
    "2 SPICE_OPTIONS <sound model='ich6'/><redirdev bus='usb' type='spicevmc'/>" => 'accepted',
    "2 SPICE_OPTIONS <channel type='pty'/>" => 'SPICE_OPTIONS must be',
    "4 SPICE_OPTIONS <channel type='pty'/>" => 'accepted'
  }.each do |line, expected|
    define_method("test_attribute #{line}") do
      owner, path, value = line.split(' ', 3)
      machine = REXML::Document.new("<VM><UID>#{owner}</UID></VM>").root
      ['TEMPLATE', *path.split('/')].reduce(machine, :add_element).text = value
      assert_includes verdict { OnepodGuardDomain.check(machine) }, expected
    end
  end
end
