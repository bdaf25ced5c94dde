# frozen_string_literal: true

# Prints the running domains and the folders of guests, each as a line of JSON. It only reads, and starts no process for
# a single guest. Its argument is DATASTORE_LOCATION, and scan.rs appends a `Request` after __END__.
require 'fcntl'
begin
  require 'json'
rescue LoadError
  # RubyGems is off, because it takes most of Ruby's start. Some distributions have json only as a gem.
  require 'rubygems'
  require 'json'
end

# The header of a file that looks like qcow2 (QEMU, docs/interop/qcow2.rst). A guest can write any bytes to a raw disk,
# so all reads are bounded, and no name in a header is opened.
class Qcow2
  MAGIC = "QFI\xfb".b
  HEADER_BYTES = 4096
  MAX_NAME_BYTES = 1023
  EXTERNAL_DATA_FILE = 4
  BITMAPS_EXTENSION = 0x23852875

  def initialize(file)
    @file = file
    @header = (file.read(HEADER_BYTES) || '').ljust(HEADER_BYTES, "\0")
  end

  def facts
    magic, version, name_at, name_bytes, bytes, snapshots, features = @header.unpack('a4NQ>Nx4Q>x28Nx8Q>')
    return unless magic == MAGIC

    { bytes: bytes, has_snapshots: snapshots.positive?, bitmap: (last_bitmap if version > 2),
      backing: (text(read(name_at, [name_bytes, MAX_NAME_BYTES].min)) if name_at.positive?),
      has_data_file: version > 2 && features.anybits?(EXTERNAL_DATA_FILE) }
  end

  private

  def read(offset, bytes)
    offset < @file.size ? @file.pread(bytes, offset) : ''
  end

  def last_bitmap
    offset = @header.unpack1('x100N')
    while offset + 32 <= HEADER_BYTES
      type, length, directory_bytes, directory_at = @header[offset, 32].unpack('NNx8Q>Q>')
      return if type.zero?
      return last_increment(read(directory_at, [directory_bytes, HEADER_BYTES].min)) if type == BITMAPS_EXTENSION

      offset += 8 + ((length + 7) / 8 * 8)
    end
  end
end

# A guest's disk.N, and the files of its snapshots.
class Disk
  # While QEMU may write to a file, it locks this byte (block/file-posix.c). A file server tells all its clients.
  WRITERS_BYTE = 101
  # struct flock of Linux on 64 bits: type, whence, start, length, pid.
  FLOCK = 'ssx4qqix4'

  def initialize(path)
    @path = path
    @target = File.symlink?(path) ? File.absolute_path(File.readlink(path), File.dirname(path)) : path
    @is_chain = @target.match?(%r{\.snap/\d{1,9}\z})
    @directory = @is_chain ? File.dirname(@target) : "#{@target}.snap"
  end

  def facts
    names = File.directory?(@directory) ? Dir.children(@directory) : []
    stat = stat_of_target
    { id: @path[/\d+\z/].to_i, link: link, is_dangling: stat.nil?, layer: nil, stamp: nil, is_open: false,
      top: (File.basename(@target).to_i if @is_chain), snapshots: snapshots(names), aliases: aliases(names),
      **(stat&.file? ? { stamp: stamp(stat), **content } : {}) }
  end

  private

  def stat_of_target
    File.stat(@path)
  rescue SystemCallError
    nil
  end

  # Each opening costs a file server a request, so one serves both questions.
  def content
    File.open(@path, 'rb') { |file| { layer: layer_of(file), is_open: open?(file) } }
  rescue Errno::EACCES
    {}
  end

  # F_GETLK only asks, and takes no lock.
  def open?(file)
    lock = [Fcntl::F_WRLCK, IO::SEEK_SET, WRITERS_BYTE, 1, 0].pack(FLOCK)
    file.fcntl(Fcntl::F_GETLK, lock)
    lock.unpack1(FLOCK) != Fcntl::F_UNLCK
  rescue Errno::EINVAL, Errno::ENOSYS, Errno::EOPNOTSUPP
    false
  end

  def stamp(stat)
    { bytes: stat.size, modified: stat.mtime.to_i, has_fraction: stat.mtime.nsec.positive?, changed: stat.ctime.to_i }
  end

  def link
    text(@target) unless @target.include?("/#{@path.split('/').last(2).join('/')}")
  end

  def snapshots(names)
    files = names.grep(/\A\d{1,9}\z/).reject { |name| "#{@directory}/#{name}" == @target }
    files.map { |name| [name.to_i, layer("#{@directory}/#{name}")] }.select(&:last)
  end

  def aliases(names)
    names.grep(/\A\d{1,9}\.current\z/).map { |name| [File.read("#{@directory}/#{name}")[/\d{1,9}$/].to_i, name.to_i] }
  end

  def layer(path)
    File.open(path, 'rb') { |file| layer_of(file) } if File.file?(path)
  rescue Errno::EACCES
    nil
  end

  def layer_of(file)
    { bytes: file.size, qcow2: Qcow2.new(file).facts }
  end
end

Encoding.default_external = Encoding::BINARY
LOCATION = ARGV.fetch(0).b
REQUEST = JSON.parse(DATA.read)
VIRSH = %w[virsh --readonly --quiet --connect qemu:///system].freeze

# Login scripts may print too, so each line has a prefix.
def say(line)
  puts "onepod:#{JSON.generate(line)}"
end

def text(bytes)
  bytes.dup.force_encoding('UTF-8').scrub
end

def encode(document)
  [document.byteslice(0, REQUEST['max_document_bytes'] + 1)].pack('m0')
end

# The backup driver names bitmaps and checkpoints one-VM-INCREMENT.
def last_increment(names)
  names.scan(/one-\d+-(\d{1,9})/).flatten.map(&:to_i).max
end

def skipped?(id)
  REQUEST['skipped'].bsearch { |other| id <=> other }
end

def ids_in(directory)
  File.directory?(directory) ? Dir.children(directory).grep(/\A\d{1,9}\z/).map(&:to_i) : []
end

def folder_facts(path, names)
  { has_booted: names.any?(/\A(vm\.xml|deployment\.\d+)\z/), has_memory: names.include?('checkpoint'),
    system_snapshots: names.grep(/\Asnap-\d{1,9}\.xml\z/).map { |name| name[/\d+/].to_i },
    files: names.grep(/\Adisk\.\d{1,9}\z/).sort.map { |name| Disk.new("#{path}/#{name}").facts } }
end

def say_folder(datastore, id)
  path = "#{LOCATION}/#{datastore}/#{id}"
  facts = folder_facts(path, Dir.children(path))
  is_readable = File.file?("#{path}/vm.xml") && File.readable?("#{path}/vm.xml")
  document = File.read("#{path}/vm.xml", REQUEST['max_document_bytes'] + 1) if is_readable
  say(folder: { datastore: datastore, id: id, document: encode(document || ''), facts: facts })
rescue SystemCallError => e
  return unless File.directory?(path)

  say(remark: text(e.message))
  say(folder: { datastore: datastore, id: id, document: '', facts: { is_unreadable: true } })
end

def say_folders(datastore)
  ids_in("#{LOCATION}/#{datastore}").each { |id| say_folder(datastore, id) unless skipped?(id) }
end

# Clients of one file server agree on the inode and its time, so that only one of them needs to read the folders.
def identity(directory)
  "#{directory.ino} #{directory.mtime.to_r}"
end

def say_datastore(datastore, running)
  return say_folders(datastore) if REQUEST['local_datastores'].include?(datastore)

  path = "#{LOCATION}/#{datastore}"
  running.each { |id| say_folder(datastore, id) }
  # The front-end names the last id at once, because oned may start before all folders are read.
  ids_in(path).max(1).each { |id| say(id: id) } unless REQUEST['has_domains']
  say(directory: { datastore: datastore, identity: identity(File.stat(path)) })
end

def say_image(id, path)
  say(image: Disk.new(path).facts.merge(id: id))
rescue SystemCallError => e
  say(remark: text(e.message))
end

def domain_names
  names = IO.popen([*VIRSH, 'list', '--name'], &:readlines).map(&:strip).reject(&:empty?)
  Process.last_status.success? ? names : exit(1)
rescue Errno::ENOENT
  []
end

def say_domains(ids)
  commands = ids.map { |id| "dumpxml one-#{id}; checkpoint-list one-#{id} --name" }
  domains = IO.popen([*VIRSH, commands.join('; ')], &:read).scan(%r{(<domain[ >].*?</domain>)([^<]*)}m)
  # A running guest must not pass for a stopped one.
  abort 'virsh has not described all of its domains' if domains.size < ids.size
  domains.each { |xml, checkpoints| say(domain: { document: encode(xml), checkpoint: last_increment(checkpoints) }) }
end

if REQUEST['only_datastore']
  say_folders(REQUEST['only_datastore'])
else
  own, foreign = (REQUEST['has_domains'] ? domain_names : []).partition { |name| name.match?(/\Aone-\d{1,9}\z/) }
  foreign.each { |name| say(remark: "the domain \"#{text(name)}\" is not OpenNebula's") }
  skipped, running = own.map { |name| name[/\d+/].to_i }.partition { |id| skipped?(id) }
  datastores = ids_in(LOCATION).select { |id| File.directory?("#{LOCATION}/#{id}") } - REQUEST['image_datastores']
  local = REQUEST['local_datastores'].flat_map { |datastore| ids_in("#{LOCATION}/#{datastore}") }
  say(skipped: skipped | local.select { |id| skipped?(id) })
  datastores.each { |datastore| say_datastore(datastore, running) }
  running.each_slice(500) { |ids| say_domains(ids) }
end
REQUEST['images'].each { |id, path| say_image(id, path.b) }
say('end')
