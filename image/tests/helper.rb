# frozen_string_literal: true

require 'fileutils'
require 'minitest/autorun'
require 'minitest/mock'
require 'rexml/document'
require 'timeout'
require 'tmpdir'
require 'yaml'
require_relative '../drivers/context_files'

# Gives each test a folder in place of the pod, in which `secrets` is protected, and an oned that has only `@objects`.
class PodTest < Minitest::Test
  IMAGE = File.expand_path('..', __dir__)

  def self.each_case(file, &check)
    YAML.safe_load_file("#{__dir__}/#{file}", aliases: true).each do |name, given|
      define_method("test_#{name}") { instance_exec(given, &check) }
    end
  end

  def run
    Dir.mktmpdir do |folder|
      @pod = File.realpath(folder)
      OnepodApi.stub(:call, method(:oned)) { OnepodApi.stub(:sleep, nil) { super() } }
    end
  end

  def setup
    @objects = {}
    @calls = []
    @outages = 0
    @config = { 'DATASTORE_LOCATION' => "#{@pod}/datastores", 'CONTEXT_SAFE_DIRS' => "#{@pod}/secrets/safe" }
    write('secrets/key')
    replace(OnepodProtectedPaths, :LIST, write('protected', "#{@pod}/secrets\0"))
    replace(OnepodGrantedFiles, :COPY, write('grants'))
    { 2 => 1, 3 => 1, 4 => 0 }.each { |id, group| add('user', id, "<GROUPS><ID>#{group}</ID></GROUPS>") }
  end

  private

  def replace(owner, name, value)
    owner.send(:remove_const, name)
    owner.const_set(name, value)
  end

  def write(name, text = '')
    FileUtils.mkdir_p(File.dirname("#{@pod}/#{name}"))
    "#{@pod}/#{name}".tap { |path| File.write(path, text) }
  end

  def add(kind, id, content)
    tag = kind == 'template' ? 'VMTEMPLATE' : kind.upcase
    OnepodApi.parse(@objects[[kind, id]] = "<#{tag}><ID>#{id}</ID>#{content}</#{tag}>")
  end

  def all(kind)
    @objects.select { |key, _| key.first == kind }
  end

  def machine_rows
    all('vm').keys.map { |_, id| "<ROW><oid>#{id}</oid></ROW>" }.join
  end

  def oned(method, *arguments)
    raise EOFError, 'oned is gone' unless (@outages -= 1).negative?

    case method
    when /\Aone\.(template|backupjob)pool\.info/ then "<POOL>#{all(Regexp.last_match(1)).values.join}</POOL>"
    when 'one.system.sqlquery' then "<SQL><RESULT>#{machine_rows}</RESULT></SQL>"
    when /\Aone\.(\w+)\.(info|config)/ then @objects[[Regexp.last_match(1), arguments.first]]
    else @calls << [method, *arguments]
    end
  end

  def verdict
    yield
    'accepted'
  rescue OnepodRefusal => e
    e.message
  end
end
