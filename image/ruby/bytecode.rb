# frozen_string_literal: true

# Lets Ruby load the bytecode that compile_bytecode.rb has stored in the image. The image has this file as rubygems.rb
# in RUBYLIB: Ruby loads that first, and RubyGems is a fifth of a driver's start.
module OnepodBytecode
  # Bytecode is valid for one build of Ruby.
  DIRECTORY = "#{File.dirname(__dir__)}/bytecode/#{RUBY_VERSION}-#{RUBY_PATCHLEVEL}-#{RUBY_PLATFORM}"

  # An entry is the length of the source, the source itself, and its bytecode.
  def self.pack(source, bytecode)
    [source.bytesize].pack('N') + source + bytecode
  end

  # Ruby calls this for each file that it loads, and compiles the file if the result is nil. Comparing the whole source
  # finds every replaced file, whatever its size and time.
  def load_iseq(path)
    return unless File.file?(DIRECTORY + path)

    texts = File.open(DIRECTORY + path, 'rb') { |entry| [entry.read(entry.read(4).unpack1('N')), entry.read] }
    source, bytecode, current = texts << File.binread(path)
    load_from_binary(bytecode) if source == current
  rescue StandardError
    nil
  ensure
    # Left to the garbage collector, they would cost each driver 2 MiB.
    texts&.each { |text| text&.clear }
  end

  RubyVM::InstructionSequence.singleton_class.prepend(self)
end

$LOAD_PATH.reject! { |directory| File.identical?(directory, __dir__) }
require 'rubygems'

# Ruby sets the name of the program only after it has loaded this file.
require '/usr/share/onepod/scheduler_input' if File.binread('/proc/self/cmdline').include?("/mads/one_sched.rb\0")
