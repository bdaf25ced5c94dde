# frozen_string_literal: true

# Finds out whether a path leads to the front-end's secrets. The vendor's own check knows only /var/lib/one and
# /etc/one, and the drivers lvm and dev do not make it (7.4.0, check_restricted in libfs.sh).
module OnepodProtectedPaths
  # Files in which each path ends with a zero byte; crates/onepod-render/src/protected.rs writes them.
  LIST = '/run/onepod/protected-paths'
  DUMPS = '/run/onepod/protected-dumps'

  # `config` is oned's configuration as a driver has read it.
  def self.datastores(config)
    File.expand_path(config.fetch('DATASTORE_LOCATION', '/var/lib/one/datastores')).b
  end

  # A safe directory opens only a place that it names, or a part of one: "/" and "/run" open nothing.
  def self.closed_place(path, safe_dirs)
    steps = steps_to(path)
    opened = safe_dirs.filter_map { |directory| real(directory) }.select { |safe| within?(steps.first, safe) }
    places.find do |place|
      steps.any? { |step| within?(step, place) } && opened.none? { |safe| within?(safe, place) }
    end
  end

  # The same for a copy that includes everything below the path.
  def self.closed_tree(path, safe_dirs)
    top = real(path)
    closed_place(path, safe_dirs) || (top && places.find { |place| place != top && within?(place, top) })
  end

  # Where the path and each of its parents lead. The parents count because links below /proc reach files that have no
  # name here, and because the kubelet can add a key to a Secret at any time.
  def self.steps_to(path)
    parent = File.dirname(path)
    [*real(path), *(steps_to(parent) unless parent == path)]
  end

  # Links are followed for each request, because the rotation of a secret changes their targets.
  def self.places
    lists = File.binread(LIST) + (File.exist?(DUMPS) ? File.binread(DUMPS) : '')
    remote = file_servers
    lists.split("\0").filter_map { |place| remote.any? { |mount| within?(place, mount) } ? place : real(place) }
  end

  # A file server with backups must not block every image when it hangs. The list has the targets of its links from
  # the pod's start. Without the volume, nothing works anyway.
  def self.file_servers
    mounts = File.binread('/proc/self/mounts').scan(/^\S+ (\S+) (?:nfs|cifs|smb|ceph|fuse)/).flatten
    mounts.reject { |mount| within?('/var/lib/one', mount) }
  end

  # The last part of the path need not exist. Ruby 3.1's File.realdirpath does the same, but returns wrong paths when
  # another thread collects garbage. File.realpath leaves an existing path to the C library.
  def self.real(path)
    return File.realpath(path).b unless missing?(path)
    return if missing?(File.dirname(path))

    parent = File.realpath(File.dirname(path)).b
    return File.join(parent, File.basename(path)) unless File.symlink?(path)

    target = File.readlink(path).b
    real(target.start_with?('/') ? target : File.join(parent, target))
  rescue SystemCallError
    nil
  end

  # Unlike File.exist?, this raises an error for a loop of links.
  def self.missing?(path)
    !File.stat(path)
  rescue Errno::ENOENT
    true
  end

  def self.within?(path, directory)
    path == directory || path.start_with?(File.join(directory, ''))
  end
end
