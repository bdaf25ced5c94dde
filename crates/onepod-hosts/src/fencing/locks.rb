# frozen_string_literal: true

# Runs on a hypervisor. Reads lines with the id of a guest and the path of a disk, and prints the id if some QEMU holds
# that file for writing. F_GETLK only asks: it takes no lock, and breaks none.
require 'fcntl'

# While QEMU may write to a file, it locks this byte (block/file-posix.c).
WRITERS_BYTE = 101
# struct flock of Linux on 64 bits: type, whence, start, length, pid.
FLOCK = 'ssx4qqix4'

$stdin.each_line(chomp: true) do |line|
  id, path = line.split(' ', 2)
  next unless File.file?(path)

  lock = [Fcntl::F_WRLCK, IO::SEEK_SET, WRITERS_BYTE, 1, 0].pack(FLOCK)
  File.open(path, 'rb') { |file| file.fcntl(Fcntl::F_GETLK, lock) }
  puts "\nonepod:#{id}" unless lock.unpack1(FLOCK) == Fcntl::F_UNLCK
end
