# frozen_string_literal: true

require_relative 'image_request'
require_relative 'shared_storage'

# Checks each request of oned before the datastore driver sees it, so no datastore needs an attribute. The filter runs
# inside the driver to have the XML parser and the working directory of the driver's scripts.
module OnepodDatastoreFilter
  # These lines have no image.
  UNCHECKED = /\A(\s*\z|(INIT|FINALIZE|DRIVER_CANCEL|MONITOR)\b)/.freeze
  # Ruby writes a long line to a full pipe in parts.
  WRITING = Thread::Mutex.new

  def self.start
    from_oned = $stdin.dup.binmode
    # The driver's threads use the buffer of its standard output under a lock of their own.
    @to_oned = $stdout.dup.binmode.tap { |pipe| pipe.sync = true }
    reader, @to_driver = IO.pipe
    $stdin.reopen(reader)
    Thread.new { receive(from_oned) }
  end

  # Each check has a thread, so that a path on a file server that hangs delays no other request.
  def self.receive(from_oned)
    from_oned.each_line { |line| UNCHECKED.match?(line) ? pass_on(line) : Thread.new { filter(line) } }
  ensure
    @to_driver.close
  end

  def self.pass_on(line)
    WRITING.synchronize { @to_driver.write(line) }
  end

  def self.filter(line)
    action, id, request = line.split
    reason = refusal(action, request) or return pass_on(line)
    @to_oned.write("#{action} FAILURE #{id} #{reason.b[/.{,1000}/]}\n")
  end

  def self.refusal(action, request)
    OnepodImageRequest.new(action, request).check
    OnepodSharedStorage.check(action)
    nil
  rescue OnepodRefusal => e
    e.message
  rescue StandardError => e
    "onepod cannot check the attributes of the image: #{e.message}"
  end
end

OnepodDatastoreFilter.start
