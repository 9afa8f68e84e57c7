#!/usr/bin/perl
# Supervises one run: starts its program, keeps a bounded copy of its output, and ends it on time. README.md beside this file
# describes the files and commands.
#
#   job-supervisor.pl run LIVE STATE             the main process of the run's unit
#   job-supervisor.pl wait LIVE STATE SECONDS    the same in a spare sandbox, which waits that long for a run
#   job-supervisor.pl recover LIVE STATE         records the result if that process has been killed
#
# This is Perl because there is one process for each run: it starts in milliseconds and takes 1 MB, where Node takes 10 MB and,
# on a small Pi, half a second. It may only use the modules of perl-base, which every Debian system has.
use strict;
use warnings;
use Config;
use Fcntl;
use POSIX ();

my $SEGMENT_BYTES = 64 * 1024;
my $MAX_SEGMENTS = 32;
my $READ_BYTES = 16 * 1024;
# Once output is being discarded, the pause after each segment. It limits a run that prints without end to about 1 MB/s.
my $THROTTLE_SECONDS = 0.06;
my $MAX_PENDING_INPUT_BYTES = 1024 * 1024;
# How much later than this program systemd kills a run that has reached its deadline.
my $WATCHDOG_LAG_SECONDS = 0.25;
# Without systemd, how long a run outlives its peer.
my $ORPHAN_SECONDS = 60;
# The journal is on the card, and each separate line costs a write.
my ($JOURNAL_LINES_PER_DAY, $MAX_JOURNAL_LINE_BYTES) = (200, 4096);
my ($STDOUT, $STDERR) = (1, 2);
# From the kernel's asm-generic/ioctls.h.
my ($TIOCSPTLCK, $TIOCGPTN, $TIOCSCTTY, $TIOCSWINSZ) = (0x40045431, 0x80045430, 0x540E, 0x5414);
# Linux's values. Loading the module Socket for them would add 50 % to the start-up time.
my ($AF_UNIX, $SOCK_DGRAM) = (1, 2);
# The number of mount(2) on each processor. Starting mount(8) three times would take longer than all the rest of a start.
my %SYS_MOUNT = (aarch64 => 40, arm => 21, x86_64 => 165);
my $MS_BIND = 4096;

my ($action, $live, $state, $wait_seconds) = @ARGV;
my $is_unit = defined $ENV{INVOCATION_ID};

my %spec;
my ($child, $terminal, $control);
# Keeps the input of a piped run open between the peer's writes.
my $input_writer;
# The open ends of the child's output, by stream number.
my %streams;
my ($pending_commands, $pending_input) = ('', '');
# Those that were sent before there was a child.
my @early_signals;
# Why the run is being ended; undefined while nothing has interfered with it.
my $reason;
# The child has been reaped, so its process id may belong to somebody else.
my $is_over;
# Times on the clock of now().
my ($deadline, $time_limit, $grace_end, $peer_seen);
my $throttled_until = 0;
my ($segment, @segments);
my ($segment_bytes, $printed_bytes) = (0, 0);
# The unfinished line of each stream.
my %journal_lines;
# Matches any secret; undefined if there is none.
my $secret_pattern;
# The end of each stream, for as long as it may be the beginning of a secret.
my %withheld;
my ($journal_day_end, $journal_count) = (0, 0);

if    ($action eq 'run')  { run() }
elsif ($action eq 'wait') { run() if wait_for_run() }
else                      { recover() }

# The root helper writes the spec, gives both directories the run's id as their name, and sends an empty command. The peer can
# write to the pipe too, so only the new name shows that the spec is complete. Returns false if no run has come.
sub wait_for_run {
  open_control();
  # The helper checks this process's mounts before it hands over a run.
  write_file("$live/pid", $$);
  notify('READY=1');
  vec(my $readable = '', fileno $control, 1) = 1;
  select $readable, undef, undef, $wait_seconds;
  my ($id) = readlink('/proc/self/fd/' . fileno $control) =~ m{([^/]+)/control\z} or return 0;
  return 0 if $live =~ m{/\Q$id\E\z};
  s{[^/]+\z}{$id} for $live, $state;
  notify("STATUS=Run $id");
  return 1;
}

sub run {
  umask 027;
  read_spec();
  # A restarted peer may have given up on the run while it was being started.
  return if -e "$state/exit";
  write_file("$state/started", '');
  write_file("$live/private-output", '') if $spec{terminal} || $spec{piped} || $spec{private};
  open_input() if $spec{piped};
  open_control() unless $control;
  $SIG{TERM} = sub { stop('lost') };
  # An empty command ends the next select at once, if the signal has come too early to interrupt it.
  $SIG{CHLD} = sub { local $!; syswrite $control, "\n" };
  $SIG{PIPE} = 'IGNORE';
  $peer_seen = now();
  notify('READY=1') if $action eq 'run';
  set_deadline($spec{deadline}) if defined $spec{deadline};
  # A peer that has started this program itself waits for its output to end.
  open STDOUT, '>', '/dev/null';

  my $status = eval { prepare_directory(); start_child() ? supervise() : '-' };
  if (!defined $status) {
    append_output($STDERR, "pi-controller: $@");
    kill_all();
    $status = 126 << 8;
  }
  store_output($_, $withheld{$_} =~ s/$secret_pattern/***/gr) for sort keys %withheld;
  %withheld = ();
  undef $secret_pattern;
  copy_to_journal($_, "\n") for keys %journal_lines;
  $reason //= 'exited';
  $is_over = 1;
  eval { write_file("$live/status", "$reason $status") };
  # Nothing of the run is alive any more, so the deadline has been met.
  notify('WATCHDOG_USEC=0') if defined $deadline;
  undef $deadline;
  keep_output_files() if $child;
  record_result($reason, $status);
}

# The spec is a list of NAME=VALUE, each ended by a NUL. It comes from a file in RAM, or else from standard input.
sub read_spec {
  open STDIN, '<', "$live/spec" if -e "$live/spec";
  local $/ = "\0";
  %spec = map { $_ => [] } qw(arg env group input output secret device_file temporary);
  while (my $field = <STDIN>) {
    chomp $field;
    my ($name, $value) = split /=/, $field, 2;
    if (ref $spec{$name}) { push @{ $spec{$name} }, $value }
    else                  { $spec{$name} = $value }
  }
  open STDIN, '<', '/dev/null';
  unlink "$live/spec";
  $secret_pattern = join '|', map { quotemeta } @{ $spec{secret} } if @{ $spec{secret} };
}

sub open_control {
  POSIX::mkfifo("$live/control", 0600) or die "cannot create $live/control: $!\n";
  chmod 0660, "$live/control";
  # Also for writing, so that it does not report an end of file whenever the peer closes it.
  sysopen $control, "$live/control", O_RDWR | O_NONBLOCK or die "cannot open $live/control: $!\n";
}

# The peer writes to this pipe itself, so it can tell how much the program has accepted.
sub open_input {
  POSIX::mkfifo("$live/input", 0600) or die "cannot create $live/input: $!\n";
  chmod 0660, "$live/input";
  sysopen $input_writer, "$live/input", O_RDWR and open STDIN, '<', "$live/input" or die "cannot open $live/input: $!\n";
}

sub prepare_directory {
  for (@{ $spec{temporary} }) {
    my ($path, $mount_point) = split /:/;
    mkdir $path and chmod 01777, $path or die "cannot create $path: $!\n";
    bind_mount($path, $mount_point) if $mount_point;
  }
  my $work = $spec{work};
  mkdir $work, 0700;
  my @files = map { "$work/$_" } @{ $spec{input} };
  for my $name (@{ $spec{input} }) {
    open my $input, '<', "$state/input.$name" or die "cannot read the input file $name: $!\n";
    copy($input, "$work/$name");
    unlink "$state/input.$name";
  }
  if (defined $spec{script}) {
    write_file($spec{script_path}, $spec{script});
    push @files, $spec{script_path};
  }
  chmod 0700, $work, @files;
  chown $spec{owner}, $spec{owner}, @files, $work if $spec{owner};
}

# Only the unit sees the mount, and it ends with the unit.
sub bind_mount {
  my ($path, $mount_point) = @_;
  my $number = $SYS_MOUNT{ $Config{archname} =~ s/-.*//r } // die "cannot mount on $Config{archname}\n";
  syscall($number, $path, $mount_point, 0, $MS_BIND, 0) == 0 or die "cannot mount $mount_point: $!\n";
}

# Returns false if the run has ended before it could start.
sub start_child {
  read_commands();
  check_times();
  return 0 if defined $reason;
  my @stdio = $spec{terminal} ? open_terminal() : open_pipes();
  # The child's end closes when it executes the program. Only from then on can its process group be signalled.
  pipe my $executed, my $executing or die "cannot create a pipe: $!\n";
  $child = fork // die "cannot start a process: $!\n";
  if ($child == 0) {
    eval { become_program(@stdio) };
    print STDERR "pi-controller: $@";
    POSIX::_exit(126);
  }
  close $executing;
  readline $executed;
  signal_child($_) for @early_signals;
  $time_limit = now() + $spec{time_limit} if defined $spec{time_limit};
  fcntl $_, F_SETFL, O_NONBLOCK for values %streams;
  return 1;
}

sub open_pipes {
  pipe $streams{$STDOUT}, my $out or die "cannot create a pipe: $!\n";
  pipe $streams{$STDERR}, my $err or die "cannot create a pipe: $!\n";
  # Lets the program open /dev/stdout and /dev/stderr.
  chown $spec{user}, -1, $out, $err if $spec{user};
  return (\*STDIN, $out, $err);
}

sub open_terminal {
  my ($unlocked, $number) = (pack('i', 0)) x 2;
  sysopen($terminal, '/dev/ptmx', O_RDWR | O_NOCTTY)
    && ioctl($terminal, $TIOCSPTLCK, $unlocked)
    && ioctl($terminal, $TIOCGPTN, $number)
    or die "cannot create a terminal: $!\n";
  sysopen my $device, '/dev/pts/' . unpack('i', $number), O_RDWR | O_NOCTTY or die "cannot open the terminal: $!\n";
  chown $spec{user}, -1, $device if $spec{user};
  resize(split ' ', $spec{terminal});
  $streams{$STDOUT} = $terminal;
  return ($device) x 3;
}

# Runs in the child, and returns only by dying.
sub become_program {
  my @stdio = @_;
  POSIX::dup2(fileno $stdio[$_], $_) for 0 .. 2;
  POSIX::setsid();
  if ($terminal) { ioctl $stdio[0], $TIOCSCTTY, 0 or die "cannot take control of the terminal: $!\n" }
  $SIG{$_} = 'DEFAULT' for qw(HUP INT QUIT PIPE TERM);
  setpriority 0, 0, 10;
  # When memory runs out, the kernel kills the program rather than its supervisor or the peer.
  if (open my $score, '>', '/proc/self/oom_score_adj') { syswrite $score, 1000 }
  become_user($spec{user}) if defined $spec{user};
  chdir $spec{work} or die "cannot enter the working directory: $!\n";
  umask 022;
  %ENV = map { split /=/, $_, 2 } @{ $spec{env} };
  my ($program) = @{ $spec{arg} };
  no warnings 'exec';
  # This form of exec never involves a shell.
  exec {$program} @{ $spec{arg} };
  die "$program: $!\n" if $! != POSIX::ENOENT();
  print STDERR "pi-controller: $program: command not found\n";
  POSIX::_exit(127);
}

sub become_user {
  my ($id) = @_;
  my @groups = ($id, @{ $spec{group} });
  $) = "$id @groups";    # Also replaces the supplementary groups.
  POSIX::setgid($id);
  POSIX::setuid($id);
  # The kernel sorts the supplementary groups.
  my $expected = join ' ', $id, sort { $a <=> $b } @groups;
  die "cannot change to user $id: $!\n" unless $< == $id && $> == $id && $( eq $expected && $) eq $expected;
}

# Returns the child's wait status.
sub supervise {
  until (waitpid($child, POSIX::WNOHANG()) == $child) {
    wait_for_events();
    read_commands();
    check_times();
    check_device_files();
    check_peer() if $spec{peer_pid_file};
    substr $pending_input, 0, syswrite($terminal, $pending_input) // 0, '' if length $pending_input;
    read_output() if wants_output();
  }
  my $status = $?;
  kill_all();
  # Bounded, because without a cgroup a process that has left the group may still be printing.
  for (1 .. 64) { read_output() or last }
  return $status;
}

# A piped run waits for its reader. Any other run loses its older output instead.
sub wants_output {
  return $spec{piped} ? @segments < $MAX_SEGMENTS : now() >= $throttled_until;
}

sub release_output {
  my ($cursor) = @_;
  unlink shift @segments while @segments > 1 && ($segments[1] =~ s/.*\.//r) <= $cursor;
}

sub wait_for_events {
  my $now = now();
  my ($readable, $writable) = ('', '');
  vec($readable, fileno $_, 1) = 1 for $control, wants_output() ? values %streams : ();
  vec($writable, fileno $terminal, 1) = 1 if length $pending_input && %streams;
  # Perl defers signal handlers, so a SIGCHLD can still go unnoticed, most likely right after the child has closed its output.
  my $timeout = %streams ? 1 : 0.05;
  for my $time (grep { defined && $_ > $now } $deadline, $time_limit, $grace_end, $throttled_until) {
    $timeout = $time - $now if $time - $now < $timeout;
  }
  select $readable, $writable, undef, $timeout;
}

sub check_times {
  my $now = now();
  stop('time-limit') if defined $time_limit && $now >= $time_limit;
  signal_child('KILL') if defined $grace_end && $now >= $grace_end;
  if (defined $deadline && $now >= $deadline) {
    $reason //= 'deadline';
    kill_all();
  }
}

# The mount of an unplugged adapter keeps its deleted device node, whose number the kernel gives to the next adapter.
sub check_device_files {
  my ($path) = grep { !(stat)[3] } @{ $spec{device_file} } or return;
  $spec{device_file} = [];
  kill_all();
  append_output($STDERR, "pi-controller: the device $path was unplugged\n");
}

# Without systemd, nothing else would end the runs of a peer that never comes back.
sub check_peer {
  my $pid = read_file($spec{peer_pid_file});
  $peer_seen = now() if $pid && kill 0, $pid;
  stop('lost') if !-d $live || now() - $peer_seen > $ORPHAN_SECONDS;
}

sub read_commands {
  sysread $control, $pending_commands, $SEGMENT_BYTES, length $pending_commands;
  while ($pending_commands =~ s/\A(.*)\n//) {
    my $command = $1;
    if    ($command eq 'stop')                       { stop('stopped') }
    elsif ($command =~ /\Asignal SIG([A-Z12]+)\z/)   { $child ? signal_child($1) : push @early_signals, $1 }
    elsif ($command =~ /\Adeadline (\d+\.\d+)\z/)    { set_deadline($1) if defined $deadline }
    elsif ($command =~ /\Aresize (\d+) (\d+)\z/)     { resize($1, $2) if $spec{terminal} }
    elsif ($command =~ /\Ainput ([0-9a-f]+)\z/)      { type(pack 'H*', $1) if $spec{terminal} }
    elsif ($command eq 'end-input')                  { undef $input_writer }
    elsif ($command =~ /\Arelease (\d+)\z/)          { release_output($1) if $spec{piped} }
  }
}

sub stop {
  return if defined $reason;
  ($reason) = @_;
  $grace_end = now() + $spec{grace};
  # Interactive shells ignore SIGTERM.
  signal_child($terminal ? 'HUP' : 'TERM');
  signal_child('CONT');
}

sub signal_child {
  my ($signal) = @_;
  kill $signal, -$child if $child && !$is_over;
}

# Under systemd, this also reaches containers and processes that have left the group, and returns once they are dead.
sub kill_all {
  signal_child('KILL');
  my $path = cgroup_file('name=systemd', 'cgroup.procs', 'cgroup.procs') // return;
  while (my @others = grep { $_ > 0 && $_ != $$ } split ' ', read_file($path) // '') {
    kill 'KILL', @others;
    select undef, undef, undef, 0.005;
  }
}

sub set_deadline {
  ($deadline) = @_;
  my $seconds = $deadline - now();
  notify(sprintf 'WATCHDOG_USEC=%.0f', (($seconds > 0 ? $seconds : 0) + $WATCHDOG_LAG_SECONDS) * 1e6);
}

sub resize {
  my ($columns, $rows) = @_;
  # A command can arrive before the terminal is open, which then starts with this size.
  $spec{terminal} = "$columns $rows";
  return unless $terminal;
  ioctl $terminal, $TIOCSWINSZ, my $size = pack 'S4', $rows, $columns, 0, 0;
}

sub type {
  my ($bytes) = @_;
  $pending_input .= $bytes if length $pending_input < $MAX_PENDING_INPUT_BYTES;
}

# Returns whether there was any output.
sub read_output {
  my $has_read = 0;
  for my $stream (sort keys %streams) {
    my $count = sysread($streams{$stream}, my $bytes, $READ_BYTES);
    if ($count) {
      append_output($stream, $bytes);
      $has_read = 1;
    } elsif (defined $count || ($! != POSIX::EAGAIN() && $! != POSIX::EINTR())) {
      delete $streams{$stream};
    }
  }
  return $has_read;
}

sub append_output {
  my ($stream, $bytes) = @_;
  store_output($stream, defined $secret_pattern ? without_secrets($stream, $bytes) : $bytes);
}

# Returns the part of a stream that is ready to be shown. A secret is found even if it is printed in pieces.
sub without_secrets {
  my ($stream, $bytes) = @_;
  my $text = ($withheld{$stream} // '') . $bytes;
  my ($shown, $from, $until) = ('', 0, unfinished_secret($text, 0));
  while ($text =~ /$secret_pattern/g && $-[0] < $until) {
    $shown .= substr($text, $from, $-[0] - $from) . '***';
    $from = $+[0];
    $until = unfinished_secret($text, $from) if $from > $until;
  }
  $withheld{$stream} = substr $text, $until;
  return $shown . substr $text, $from, $until - $from;
}

# The first position, from the given one on, after which a text is the mere beginning of a secret; or else its length.
sub unfinished_secret {
  my ($text, $from) = @_;
  my $first = length $text;
  for my $secret (@{ $spec{secret} }) {
    my $at = length($text) - length $secret;
    $at = $from - 1 if $at < $from;
    while (($at = index $text, substr($secret, 0, 1), $at + 1) >= 0 && $at < $first) {
      $first = $at if substr($text, $at) eq substr $secret, 0, length($text) - $at;
    }
  }
  return $first;
}

sub store_output {
  my ($stream, $bytes) = @_;
  # Masks can make the output longer than a frame may be.
  store_frame($stream, $_) for grep { length } unpack "(a$READ_BYTES)*", $bytes;
}

sub store_frame {
  my ($stream, $bytes) = @_;
  copy_to_journal($stream, $bytes) if $spec{journal} && $is_unit;
  my $frame = pack 'C n/a*', $stream, $bytes;
  start_segment() if !$segment || $segment_bytes + length $frame > $SEGMENT_BYTES;
  my $is_written = $segment && (syswrite($segment, $frame) // 0) == length $frame;
  # On a full disk the frame is lost. The reader sees that from the name of the next segment.
  undef $segment unless $is_written;
  $segment_bytes += length $frame;
  $printed_bytes += length $bytes;
}

sub copy_to_journal {
  my ($stream, $bytes) = @_;
  ($journal_day_end, $journal_count) = (now() + 86400, 0) if now() >= $journal_day_end;
  my @lines = split /\n/, ($journal_lines{$stream} // '') . $bytes, -1;
  $journal_lines{$stream} = substr pop(@lines) // '', 0, $MAX_JOURNAL_LINE_BYTES;
  for my $line (grep { /\S/ } @lines) {
    last if $journal_count > $JOURNAL_LINES_PER_DAY;
    my $text = $journal_count++ < $JOURNAL_LINES_PER_DAY
      ? substr($line, 0, $MAX_JOURNAL_LINE_BYTES)
      : "pi-controller: reached the limit of $JOURNAL_LINES_PER_DAY lines a day; pictl jobs logs has the rest";
    send_datagram('/run/systemd/journal/socket', "SYSLOG_IDENTIFIER=$spec{journal}\nPRIORITY=6\nMESSAGE=$text\n");
  }
}

sub start_segment {
  if (@segments >= $MAX_SEGMENTS && !$spec{piped}) {
    # The first segment stays, because the first error often explains the rest.
    unlink splice @segments, 1, 1;
    $throttled_until = now() + $THROTTLE_SECONDS;
  }
  push @segments, "$live/output.$printed_bytes";
  open $segment, '>', $segments[-1] or undef $segment;
  $segment_bytes = 0;
}

sub keep_output_files {
  my $work_device = (stat $spec{work})[0];
  # Sparse files and hard links take little room in the working directory, but their copies take all of it.
  my $room = $spec{max_total_bytes};
  for my $name (@{ $spec{output} }) {
    my $file;
    {
      # The run decides what is at this path, so it is opened with no more than the run's own rights.
      local $> = $spec{owner} || $>;
      sysopen $file, "$spec{work}/$name", O_RDONLY | O_NOFOLLOW | O_NONBLOCK or next;
    }
    next unless defined fileno $file && -f $file && (stat _)[0] == $work_device;
    my $bytes = (stat _)[7];
    my $is_copied = eval {
      die "it is larger than $spec{max_file_bytes} bytes\n" if $bytes > $spec{max_file_bytes};
      die "the output files may take $spec{max_total_bytes} bytes in all\n" if defined $room && $bytes > $room;
      copy($file, "$state/unfinished");
      1;
    };
    if ($is_copied) {
      $room -= $bytes if defined $room;
      rename "$state/unfinished", "$state/file.$name";
    } else {
      append_output($STDERR, "pi-controller: the output file $name was not kept: $@");
      unlink "$state/unfinished";
    }
  }
}

# Moves the output from RAM to the disk, and then writes the file that tells the peer that the run has ended.
sub record_result {
  my ($cause, $status) = @_;
  # A shell or podman reports a killed child as exit code 137.
  my $was_killed = $status eq '-' || $status == 9 || $status == 137 << 8;
  $cause = 'out-of-memory' if $was_killed && $cause =~ /\A(exited|lost)\z/ && has_run_out_of_memory();

  opendir my $directory, $live or return;
  my @names = readdir $directory;
  # What a terminal has shown may include passwords, so it stays in RAM.
  my @moved = $live eq $state || -e "$live/private-output" ? () : grep { /\Aoutput\.\d+\z/ } @names;
  # On a full disk, the result matters more than the output.
  eval { write_file("$state/$_", read_file("$live/$_")) } for @moved;
  system 'rm', '-rf', ($is_unit ? '--one-file-system' : ()), "$state/work" if -d "$state/work";
  write_file("$state/unfinished", "$cause $status\n");
  rename "$state/unfinished", "$state/exit";
  unlink map { "$live/$_" } @moved, qw(container.env group passwd spec);
}

# Does what is left to do if the supervisor has been killed.
sub recover {
  # systemd itself would kill a container only after this.
  kill_all();
  return if -e "$state/exit";
  umask 022;
  my %reason_of_result = (watchdog => 'deadline', timeout => 'time-limit');
  my @noted = split ' ', read_file("$live/status") // '';
  @noted = ($reason_of_result{ $ENV{SERVICE_RESULT} // '' } // 'lost', '-') if @noted != 2;
  eval { write_file("$live/status", "@noted") };
  record_result(@noted);
}

sub has_run_out_of_memory {
  my $path = cgroup_file('memory', 'memory.oom_control', 'memory.events') // return 0;
  return (read_file($path) // '') =~ /^oom_kill [1-9]/m;
}

# The path of a file in the run's own cgroup, for version 1 or 2 of cgroups. Undefined if the run has no cgroup to itself.
sub cgroup_file {
  my ($controller, $v1_name, $v2_name) = @_;
  return undef unless $is_unit;
  my $groups = read_file('/proc/self/cgroup') // '';
  my $own = qr{/.*/pi-controller-job-[^/\n]+\.service};
  my $hierarchy = $controller =~ s/\Aname=//r;
  return "/sys/fs/cgroup/$hierarchy$1/$v1_name" if $groups =~ /^\d+:$controller:($own)$/m;
  return "/sys/fs/cgroup$1/$v2_name" if $groups =~ /^0::($own)$/m;
  return undef;
}

# Seconds on a clock that the peer can read too. See machineSeconds in run-spec.ts.
sub now {
  my $uptime = read_file('/proc/uptime');
  return defined $uptime ? (split ' ', $uptime)[0] : time + 1;
}

# See sd_notify(3).
sub notify {
  my ($message) = @_;
  send_datagram($ENV{NOTIFY_SOCKET}, $message, 1) if defined $ENV{NOTIFY_SOCKET};
}

# Unless it must arrive, a message is dropped if the receiver is busy, because a deadline cannot wait.
sub send_datagram {
  my ($address, $message, $must_arrive) = @_;
  socket my $socket, $AF_UNIX, $SOCK_DGRAM, 0 or die "cannot reach systemd: $!\n";
  fcntl $socket, F_SETFL, O_NONBLOCK unless $must_arrive;
  send $socket, $message, 0, pack 'S a*', $AF_UNIX, $address =~ s/\A@/\0/r;
}

sub copy {
  my ($from, $path) = @_;
  open my $to, '>', $path or die "cannot create $path: $!\n";
  while (sysread $from, my $block, $SEGMENT_BYTES) {
    print {$to} $block or die "cannot write $path: $!\n";
    # A large input takes long enough for the deadline to need extending.
    read_commands();
  }
  close $to or die "cannot write $path: $!\n";
}

sub read_file {
  my ($path) = @_;
  open my $file, '<', $path or return undef;
  local $/;
  return scalar <$file>;
}

sub write_file {
  my ($path, $content) = @_;
  open my $file, '>', $path or die "cannot create $path: $!\n";
  print {$file} $content and close $file or die "cannot write $path: $!\n";
}
