# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/transfer_script'

# Which of oned's scripts count as whole.
class TransferScriptTest < PodTest
  DISKS = '<DISK><DISK_ID>1</DISK_ID></DISK><DISK><DISK_ID>10</DISK_ID><ATTACH>YES</ATTACH></DISK>' \
          '<DISK><DISK_ID>2</DISK_ID><TYPE>FILESYSTEM</TYPE></DISK><OS><KERNEL_DS_SOURCE>a</KERNEL_DS_SOURCE></OS>'
  MOVE = "MV local a:/0/7/disk.1 b:/0/7/disk.1 7 1\nMV local a:/0/7 b:/0/7 7 0\n"
  WHOLE = {
    'stop' => MOVE, 'resume' => MOVE, 'migrate' => MOVE,
    'epilog' => "MVDS local a:/0/7/disk.1 /1/7 7 1\nDELETE local a:/0/7 7 0\n",
    'prolog' => %w[disk.10 disk.1 kernel].map { |file| "CLONE local b:/1/a a:/0/7/#{file} 7 1\n" }.join,
    'epilog_detach' => "MVDS local a:/0/7/disk.10 /1/a 7 1\n",
    'disk_saveas' => "CPDS local a:/0/7/disk.1 /1/a -1 7 1\n"
  }.freeze

  def test_a_script_that_is_cut_off_anywhere_is_refused
    add('vm', 7, "<TEMPLATE>#{DISKS}</TEMPLATE>")
    WHOLE.each do |kind, text|
      assert_equal 'accepted', check(kind, text), kind
      text.size.times { |size| assert_includes check(kind, text[0, size]), 'volume is full', "#{kind} at #{size}" }
    end
  end

  def test_a_machine_without_disks_needs_no_command
    add('vm', 7, '<TEMPLATE><DISK><DISK_ID>0</DISK_ID><TYPE>FILESYSTEM</TYPE><ATTACH>YES</ATTACH></DISK></TEMPLATE>')
    %w[prolog prolog_attach epilog_detach].each { |kind| assert_equal 'accepted', check(kind, ''), kind }
  end

  private

  def check(kind, text)
    verdict { OnepodTransferScript.new(7, write("transfer.0.#{kind}", text)).check }
  end
end
