# frozen_string_literal: true

# Compiles OpenNebula's Ruby libraries, and what they load, for bytecode.rb. The Dockerfile runs it.
require 'fileutils'

# The vendor's programs define these for its libraries.
ONE_LOCATION = nil
RUBY_LIB_LOCATION = '/usr/lib/one/ruby'
# What drivers, commands and servers load at their start. All of the vendor's gems would take hundreds of megabytes.
FEATURES = %w[load_opennebula_paths opennebula OpenNebulaDriver cli/one_helper cli/command_parser base64 getoptlong json
              logger open3 openssl optparse optparse/time pp resolv rexml/document shellwords tempfile timeout tmpdir
              yaml ffi-rzmq sequel sinatra/base puma].freeze

def require_features
  $LOAD_PATH << RUBY_LIB_LOCATION << "#{RUBY_LIB_LOCATION}/cli"
  FEATURES.each do |feature|
    require feature
  rescue ScriptError, StandardError, SystemExit => e
    # A release need not have each of them, and what has been loaded until here still counts.
    warn "compile_bytecode.rb: #{feature} is left out: #{e.message.lines.first}"
  end
end

# In a child, because a small process starts the compilers faster.
def loaded_files
  IO.popen('-') do |child|
    next child.readlines(chomp: true) if child

    require_features
    puts $LOADED_FEATURES
  end
end

# The image must be reproducible. Ruby's result depends on what a process has compiled before, and for a few files
# on its addresses (seen with 3.1): those are left out.
def compile(path)
  script = 'print RubyVM::InstructionSequence.compile_file(ARGV[0]).to_binary'
  compilers = Array.new(2) { IO.popen([RbConfig.ruby, '--disable=all', '-W0', '-e', script, path], 'rb') }
  first, second = compilers.map { |compiler| compiler.read.tap { compiler.close } }
  first if first == second && Process.last_status.success?
end

files = loaded_files.grep(%r{\A/.*\.rb\z}) | Dir['/usr/lib/one/{ruby/**,mads}/*.rb']
stored = files.sort.count do |path|
  bytecode = compile(path) or next
  FileUtils.mkdir_p(File.dirname(OnepodBytecode::DIRECTORY + path))
  File.binwrite(OnepodBytecode::DIRECTORY + path, OnepodBytecode.pack(File.binread(path), bytecode))
end
puts "compile_bytecode.rb: #{stored} of #{files.size} files"
