# frozen_string_literal: true

require 'open3'
require 'tmpdir'
require_relative 'helper'

# Which UEFI variables a guest boots with.
class FirmwareStateTest < Minitest::Test
  FUNCTIONS = File.read("#{__dir__}/../drivers/firmware_state.sh").freeze
  NAME = 'one-7_VARS.fd'

  def test_a_boot_takes_the_copy_in_the_folder
    assert_equal 'copy', variables_at_boot(copy: 2)
    assert_equal 'copy', variables_at_boot(host: 1, copy: 2)
  end

  def test_a_boot_keeps_the_changes_that_were_never_copied
    assert_equal 'host', variables_at_boot(host: 2)
    assert_equal 'host', variables_at_boot(host: 2, copy: 1)
  end

  private

  # Each file has the name of its place as its content, and the given time of its last change.
  def variables_at_boot(times)
    Dir.mktmpdir do |root|
      FileUtils.mkdir_p(["#{root}/host/nvram", "#{root}/copy/nvram"])
      times.each { |place, time| create("#{root}/#{place}/nvram/#{NAME}", place, time) }
      script = FUNCTIONS.sub('/var/lib/libvirt/qemu', "#{root}/host")
      output, status = Open3.capture2e('bash', '-c', "#{script}restore_variables #{root}/copy one-7")
      assert_predicate status, :success?, output
      File.read("#{root}/host/nvram/#{NAME}")
    end
  end

  def create(path, content, time)
    File.write(path, content)
    File.utime(time, time, path)
  end
end
