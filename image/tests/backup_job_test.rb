# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/backup_job'

# Which jobs may back up machine 7, which belongs to user 2 and to the group 100, and runs in the cluster 0.
class BackupJobTest < PodTest
  def setup
    super
    add('vm', 7, '<UID>2</UID><GID>100</GID><HISTORY_RECORDS><HISTORY><CID>0</CID></HISTORY></HISTORY_RECORDS>')
    @objects[['acl', nil]] = '<ACL_POOL/>'
  end

  def test_the_owner_and_administrators_need_no_rule
    [2, 4].each { |user| assert_equal 'accepted', check(user) }
    assert_equal('accepted', verdict { OnepodBackupJob.check_backup('-', 7, @config) })
  end

  def test_another_user_needs_a_rule_to_manage_the_machine
    ['#3 VM+NET/@100 USE+MANAGE *', '@1 VM/#7 MANAGE #0', '* VM/%0 MANAGE *', '#3 VM/* MANAGE *'].each do |rule|
      assert_equal 'accepted', check(3, rule), rule
    end
    ['#3 VM/@100 USE *', '#3 VMGROUP/* MANAGE *', '#5 VM/* MANAGE *', '#3 VM/#8 MANAGE *',
     '#3 VM/* MANAGE #100'].each { |rule| assert_includes check(3, rule), 'may not manage', rule }
  end

  def test_a_deleted_job_is_refused
    assert_includes verdict { OnepodBackupJob.check_backup('9', 7, @config) }, 'does not exist'
  end

  def test_a_job_that_waits_for_the_machine_is_checked_too
    %w[OUTDATED_VMS BACKING_UP_VMS].each do |list|
      add('backupjob', 1, "<UID>3</UID><#{list}><ID>7</ID></#{list}>")
      assert_includes verdict { OnepodBackupJob.check_backup('-', 7, @config) }, 'may not manage'
    end
  end

  private

  def check(user, rule = '@1 VM/* CREATE *')
    add('backupjob', 1, "<UID>#{user}</UID>")
    @objects[['acl', nil]] = "<ACL_POOL><ACL><STRING>#{rule}</STRING></ACL></ACL_POOL>"
    verdict { OnepodBackupJob.check_backup('1', 7, @config) }
  end
end
