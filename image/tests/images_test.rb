# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/guard_image'

# Answers with the command and the request that a script would get.
class LocalCommand
  def self.run(command, _logger, request) = [command, request.unpack1('m')]
end

# What the scripts of the datastore driver get.
class ImagesTest < PodTest
  {
    'CP <PATH>https://localhost/a?b=c;d</PATH><MD5>0A</MD5>' => 'accepted',
    'CP <PATH>/var/tmp/Größe 1 (neu)</PATH>' => 'accepted',
    'CP <UID>4</UID><PATH>addon://disk</PATH>' => 'accepted',
    'CP <UID>2</UID><PATH>addon://disk</PATH>' => 'PATH must be',
    "STAT <PATH>http://localhost/it's</PATH>" => 'PATH must be',
    'STAT <PATH>--help</PATH>' => 'PATH must be',
    'STAT <PATH>~/secrets/key</PATH>' => 'keeps secrets',
    'CP <UID>0</UID><PATH>~/./secrets/new</PATH>' => 'keeps secrets',
    'CP <TEMPLATE><SHA1>two words</SHA1></TEMPLATE>' => 'SHA1 must be',
    'RM <TEMPLATE><SHA1>two words</SHA1></TEMPLATE>' => 'accepted',
    'MKFS <FS>two words</FS>' => 'FS must be'
  }.each do |line, expected|
    define_method("test_#{line}") do
      action, image = line.sub('~', @pod).split(' ', 2)
      assert_includes verdict { OnepodImageRequest.new(action, request(image)).check }, expected
    end
  end

  def test_checksums_arrive_in_lower_case
    _, xml = copy('<NAME>AB</NAME><TEMPLATE><MD5><![CDATA[0AF]]></MD5><SHA1>1B</SHA1></TEMPLATE>')
    assert_includes xml, '<NAME>AB</NAME><TEMPLATE><MD5><![CDATA[0af]]></MD5><SHA1>1b</SHA1>'
  end

  def test_only_an_administrators_own_import_may_refer_to_files
    upload = '<TEMPLATE><ONEPOD_SELF_CONTAINED>YES</ONEPOD_SELF_CONTAINED></TEMPLATE>'
    { '<UID>2</UID>' => true, '<UID>4</UID>' => false, "<UID>0</UID>#{upload}" => true }.each do |image, is_guarded|
      @outages = 1
      assert_equal is_guarded, copy(image).first.include?('guard_disks.sh'), image
    end
  end

  def test_a_script_that_writes_keeps_the_reserve
    assert_match %r{ /usr/local/bin/onepod guard-image /datastores/1 /remotes/fs/cp 7\z}, copy('<UID>0</UID>').first
  end

  def test_only_an_administrators_url_reaches_any_server
    assert_equal([false, true], [2, 4].map { |id| copy("<UID>#{id}</UID>").first.include?('ANY_SERVER=yes') })
    replace(OnepodAdministratorsImports, :FOLDER, File.dirname(write('imports/1', 'PATH="http://a/bc?d&e" NAME=f')))
    { 'http://a/bc?d&amp;e' => true, 'http://a/b' => false }.each do |url, is_open|
      command, = LocalCommand.run('/remotes/fs/stat 7', nil, request("<PATH>#{url}</PATH>"))
      assert_equal [is_open, !is_open], [command.include?('ANY_SERVER=yes'), command.include?('guard_disks.sh')], url
    end
  end

  def test_restricted_directories_hold_for_a_name_with_blanks
    datastore = OnepodApi.parse("<D><TEMPLATE><RESTRICTED_DIRS>#{@pod}/b</RESTRICTED_DIRS></TEMPLATE></D>")
    File.symlink(write('b/disk'), "#{@pod}/a link")
    assert_includes verdict { OnepodRestrictedDirs.check("#{@pod}/a link", datastore) }, 'RESTRICTED_DIRS'
    assert_equal('accepted', verdict { OnepodRestrictedDirs.check(write('a disk'), datastore) })
  end

  private

  def request(image)
    datastore = '<DS_MAD>fs</DS_MAD><BASE_PATH>/datastores/1</BASE_PATH>'
    ["<DATA><IMAGE>#{image}</IMAGE><DATASTORE>#{datastore}</DATASTORE></DATA>"].pack('m0')
  end

  def copy(image)
    LocalCommand.run('/remotes/fs/cp 7', nil, request(image))
  end
end
