# The first process of a unit's pod. It makes the system calls that Node.js lacks, as the unit's user:
# it reaps orphans, receives sd_notify(3) datagrams, and holds and passes listening sockets.
# Where the node allows it, it starts as root and switches to that user for each command, as systemd does.
# All decisions are the manager's: see src/shim/client.ts. It needs only the modules of perl-base.
#
# A command is a line "SEQUENCE OP KEY=VALUE...", with percent-encoded values; keys may repeat.
# An event is a line "SEQUENCE ACKNOWLEDGED HAS_PROCESSES TYPE PID VALUE TEXT". Queries and answers have the sequence 0.
use strict;
use Fcntl;
use POSIX ();
use Socket qw(:DEFAULT IPPROTO_IPV6 IPV6_V6ONLY IPPROTO_TCP TCP_NODELAY);

my $pod = $ENV{SHIM_POD};
my $machine = (POSIX::uname())[4];
my %call;
@call{qw(prctl sendmsg recvmsg prlimit signalfd capset)} =
    $machine eq 'x86_64'                            ? (157, 46,  47,  302, 289, 126)
  : $machine =~ /^(aarch64|riscv64|loongarch64)$/   ? (167, 211, 212, 261, 74,  91)
  :                                                   die "units cannot run on $machine\n";
my ($SET_CHILD_SUBREAPER, $SET_NO_NEW_PRIVS, $CLOEXEC, $CMSG_CLOEXEC) = (36, 38, 0x80000, 0x40000000);
my ($SET_KEEPCAPS, $CAPBSET_DROP, $CAP_AMBIENT, $CAP_AMBIENT_RAISE) = (8, 24, 47, 2);
my $switches = $> == 0 && exists $ENV{SWITCH_IDS};
my ($uid, $gid, @groups) = $switches ? split ' ', $ENV{SWITCH_IDS} : ($>, $) + 0);

my (%readers, %timers, $manager, $client, @events, %pid_of, $failure_pipe, @listeners, %connections);
my ($notify, $notify_access, $pending_status, $sandbox, %failure_of);
my (@draft, @plan, $step_ms, $awaited, $is_alone);
my ($sequence, $acknowledged, $has_processes, $watchdog_ms, $last_connection, $is_ending) = (0) x 6;

# Event loop

sub now_ms { (POSIX::times())[0] * 10 }
sub after { my ($name, $ms, $callback) = @_; $timers{$name} = [now_ms() + $ms, $callback] }
sub on_readable { my ($handle, $callback) = @_; $readers{ fileno $handle } = $callback }
sub discard { for my $handle (@_) { delete $readers{ fileno $handle }; close $handle } }

sub run_once {
    my $ready = '';
    vec($ready, $_, 1) = 1 for keys %readers;
    my ($due) = sort { $a <=> $b } map { $_->[0] } values %timers;
    my %before = %readers;
    if (select($ready, undef, undef, defined $due ? POSIX::fmax($due - now_ms(), 0) / 1000 : undef) > 0) {
        for my $fd (keys %before) { $before{$fd}->() if vec($ready, $fd, 1) && $readers{$fd} == $before{$fd} }
    }
    for my $name (keys %timers) { (delete $timers{$name})->[1]->() if $timers{$name} && $timers{$name}[0] <= now_ms() }
}

sub event_line {
    my ($number, $type, $pid, $value, $text) = @_;
    $text =~ s/([^!-~]|%)/sprintf '%%%02X', ord $1/ge;
    return join(' ', $number, $acknowledged, $has_processes, $type, $pid + 0, $value + 0, $text) . "\n";
}

# Events are kept until the manager has stored them.
sub emit {
    return if $is_ending || $is_alone;
    push @events, event_line(++$sequence, @_);
    syswrite $manager, $events[-1] if $manager;
}

sub answer { syswrite $client, event_line(0, 'answer', 0, defined $_[0] ? 0 : $! + 0 || 1, $_[0]) }

# Users

# Root must not be misled by links where the user can write. The shims of sockets trust only the user.
sub as_user {
    return $_[0]->() unless $switches;
    local $) = "$gid $gid @groups";
    local $> = $uid;
    return $> == $uid ? $_[0]->() : die "cannot act as user $uid: $!\n";
}

sub switch_user {
    my ($keeps_root) = @_;
    my %is_kept = map { $_ => 1 } split ' ', $ENV{SWITCH_BOUNDING} // join ' ', 0 .. 63;
    for my $number (grep { !$is_kept{$_} } 0 .. 63) {
        syscall($call{prctl}, $CAPBSET_DROP, $number + 0, 0, 0, 0) == 0 || $! == POSIX::EINVAL() or give_up(218, 'drop capabilities');
    }
    return if $keeps_root;
    my ($mask, @ambient) = (0, $uid ? split ' ', $ENV{SWITCH_AMBIENT} : ());
    syscall $call{prctl}, $SET_KEEPCAPS, 1, 0, 0, 0 if @ambient;
    $) = "$gid $gid @groups";
    POSIX::setgid($gid) or give_up(216, 'change the group');
    POSIX::setuid($uid) or give_up(217, 'change the user');
    return unless @ambient;
    $mask |= 1 << $_ for @ambient;
    my ($header, $sets) = (pack('Ii', 0x20080522, 0), pack 'I6', ($mask & 0xffffffff) x 3, ($mask >> 32) x 3);
    syscall($call{capset}, $header, $sets) == 0 or give_up(218, 'keep capabilities');
    syscall($call{prctl}, $CAP_AMBIENT, $CAP_AMBIENT_RAISE, $_ + 0, 0, 0) == 0 or give_up(218, 'pass on capabilities') for @ambient;
}

# A shim that is root sees the files as its parent does. Only its commands enter the sandbox.
sub leave_sandbox {
    my $parent = '/proc/' . getppid;
    return if readlink('/proc/self/ns/mnt') eq readlink "$parent/ns/mnt";
    opendir($sandbox, '/') && chroot("$parent/root") && chdir '/' or die "cannot leave the sandbox: $!\n";
}

# Files and sockets

sub slurp {
    sysopen my $file, $_[0], O_RDONLY | O_NONBLOCK or return undef;
    defined read($file, my $text, 262144) or return undef;
    return $text;
}

sub make_directory {
    my ($path, $mode) = @_;
    return 1 if $path eq '' || -d $path;
    return make_directory($path =~ s{/[^/]*$}{}r, 0755) && (mkdir($path) ? chmod($mode, $path) : -d $path);
}

sub matches { require File::Glob; return File::Glob::bsd_glob($_[0], File::Glob::GLOB_BRACE() | File::Glob::GLOB_QUOTE()) }
sub shim_address { pack_sockaddr_un("\0revoada-unit-$_[0]") }
sub is_own_user { (unpack 'iI', getsockopt($_[0], SOL_SOCKET, SO_PEERCRED))[1] == $> }

sub socket_address {
    my ($text) = @_;
    return (AF_UNIX, pack('S', AF_UNIX) . $text =~ s/^@/\0/r) if $text =~ m{^[/@]};
    return (AF_INET6, pack_sockaddr_in6($2, Socket::inet_pton(AF_INET6, "$1"))) if $text =~ /^\[(.*)\]:(\d+)$/;
    my ($host, $port) = split /:/, $text;
    return (AF_INET, pack_sockaddr_in($port, Socket::inet_pton(AF_INET, $host)));
}

# Calls sendmsg(2) or recvmsg(2). Returns the data and the payload of the first control message.
sub transfer {
    my ($name, $socket, $flags, $data, $control) = @_;
    vec($_, 0, 8) += 0 for $data, $control;    # The kernel must not write to buffers that Perl shares.
    my $vector = pack 'PQ', $data, length $data;
    my $header = pack 'x16 PQ PQ x8', $vector, 1, $control, length $control;
    my $length = syscall $call{$name}, fileno $socket, $header, $flags;
    return $length < 0 ? () : (substr($data, 0, $length), substr(substr($control, 0, unpack 'Q', $control), 16));
}

sub fetch_sockets {
    my ($holder, $connection) = split /:/, $_[0];
    socket my $socket, AF_UNIX, SOCK_STREAM, 0;
    connect($socket, shim_address($holder)) && is_own_user($socket) or give_up(202, 'reach the socket unit');
    syswrite $socket, "0 sockets connection=$connection\n";
    my @descriptors = unpack 'i*', (transfer('recvmsg', $socket, $CMSG_CLOEXEC, "\0", "\0" x 1024))[1];
    return @descriptors ? @descriptors : give_up(202, 'receive the sockets');
}

sub open_listener {
    my ($options, $kind, $address) = @_;
    my ($socket, $is_path) = (undef, scalar $address =~ m{^/});
    make_directory($address =~ s{/[^/]*$}{}r, $options->{directoryMode}) if $is_path;
    umask(0777 & ~($options->{mode} + 0));
    if ($kind eq 'FIFO') {
        POSIX::mkfifo($address, 0777);
        return -p $address && sysopen($socket, $address, O_RDWR | O_NONBLOCK) && $socket;
    }
    my ($family, $packed) = socket_address($address);
    my $type = { Stream => SOCK_STREAM, Datagram => SOCK_DGRAM, SequentialPacket => SOCK_SEQPACKET }->{$kind};
    socket $socket, $family, $type, 0 or return $address =~ /^\[::\](.*)/ && open_listener($options, $kind, "0.0.0.0$1");
    setsockopt $socket, SOL_SOCKET,   SO_REUSEADDR, 1;
    setsockopt $socket, SOL_SOCKET,   SO_REUSEPORT, $options->{reusePort} + 0;
    setsockopt $socket, SOL_SOCKET,   SO_KEEPALIVE, $options->{keepAlive} + 0;
    setsockopt $socket, IPPROTO_TCP,  TCP_NODELAY,  $options->{noDelay} + 0;
    setsockopt $socket, IPPROTO_IPV6, IPV6_V6ONLY,  $options->{ipv6Only} + 0;
    fcntl $socket, F_SETFL, O_NONBLOCK;
    unlink $address if $is_path && -S $address;
    return bind($socket, $packed) && ($type == SOCK_DGRAM || listen $socket, $options->{backlog}) && $socket;
}

sub accept_connection {
    my $peer = accept my $connection, $_[0] or return;
    my $flags = Socket::NI_NUMERICHOST() | Socket::NI_NUMERICSERV();
    my (undef, @name) = sockaddr_family($peer) == AF_UNIX ? () : Socket::getnameinfo($peer, $flags);
    return if keys %connections >= 512;
    $connections{ ++$last_connection } = $connection;
    emit('connection', 0, $last_connection, "@name");
}

sub version_of { join ' ', map { (stat $_)[1, 7, 9, 10], -f _ ? unpack('%32N*', slurp($_) . "\0\0\0") : () } $_[0], matches("\Q$_[0]\E/*") }

sub watch_paths {
    my ($patterns, $versions, $is_first) = @_;
    my ($path) = (map({ matches($_) } @$patterns), grep { version_of($_) ne $versions->{$_} } keys %$versions);
    defined $path ? emit('changed', 0, $is_first, $path) : after('paths', 250, sub { watch_paths($patterns, $versions) });
}

# Processes

sub parent_of { slurp("/proc/$_[0]/stat") =~ /.*\) \S (\d+)/s ? $1 : 0 }

sub is_descendant {
    my ($pid) = @_;
    while ($pid = parent_of($pid)) { return 1 if $pid == $$ }
    return 0;
}

sub descendants {
    my (%children, @found);
    opendir my $proc, '/proc' or die "cannot read /proc: $!\n";
    push @{ $children{ parent_of($_) } }, $_ for grep { /^\d+$/ } readdir $proc;
    for (my @level = ($$); @level = map { @{ delete $children{$_} // [] } } @level;) { push @found, @level }
    return @found;
}

# SIGKILL is repeated for processes that were forked in the meantime.
sub signal_all {
    my (@signals, %seen) = @_;
    for (1 .. ($signals[0] == POSIX::SIGKILL() ? 16 : 1)) {
        my @pids = grep { !$seen{$_}++ } descendants() or return;
        for my $signal (@signals) { kill $signal, @pids }
    }
}

sub give_up {
    my ($status, $text) = ($_[0], "Failed to $_[1]: $!");
    # systemd does these steps as root.
    my $needs_root = $! == POSIX::EACCES() && $> != 0 && !$switches && $status =~ /^(201|208|209|222)$/;
    $text .= " for user $>, and this node does not let units act as root" if $needs_root;
    syswrite STDERR, "$text\n";
    syswrite $failure_pipe, $needs_root ? $text : '!';
    POSIX::_exit($status);
}

# Returns true if the process has given up.
sub read_failure {
    my $reader = delete $failure_of{ $_[0] } or return 1;
    my $has_failed = sysread $reader, my $text, 4096;
    emit('reason', $_[0], 0, $text) if length $text > 1;
    discard($reader);
    return $has_failed;
}

# A close-on-exec copy of a descriptor, above those that the program inherits.
sub set_aside {
    open my $copy, '<&', $_[0] or return undef;
    return fcntl $copy, 1030, 300;    # F_DUPFD_CLOEXEC
}

sub redirect {
    my ($fd, $target, $socket) = @_;
    my ($kind, $argument) = split /:/, $target, 2;
    my %flags = (read => O_RDONLY, file => O_WRONLY | O_CREAT);
    @flags{qw(append truncate)} = ($flags{file} | O_APPEND, $flags{file} | O_TRUNC);
    my $file;
    if ($kind eq 'data') { open($file, '+>', undef) && defined syswrite($file, $argument) && sysseek($file, 0, 0) or return 0 }
    elsif (exists $flags{$kind}) { sysopen $file, $argument, $flags{$kind} | O_NOCTTY or return 0 }
    return defined POSIX::dup2($file ? fileno $file : $kind eq 'socket' ? $socket // -1 : $argument, $fd);
}

# Runs in the child. The exit statuses are those of systemd.exec(5).
sub execute {
    my ($one, $all) = @_;
    POSIX::setsid();
    $SIG{PIPE} = 'DEFAULT' unless $one->{ignorePipe};
    POSIX::sigprocmask(POSIX::SIG_SETMASK(), POSIX::SigSet->new);
    my @sockets;
    as_user(sub {
        @sockets = map { set_aside($_) } map { fetch_sockets($_) } @{ $all->{sockets} };
        for (@{ $all->{directories} }) {
            my ($status, $mode, $path) = split /:/, $_, 3;
            make_directory($path, $mode) && !-l $path && -o $path && (((stat _)[2] & 07777) == $mode || chmod $mode, $path)
              or give_up($status, "create $path");
        }
    });
    umask $one->{umask};
    for my $fd (0 .. 2) {
        my $target = $all->{streams}[$fd];
        redirect($fd, $target, $sockets[0]) or give_up((208, 209, 222)[$fd], 'open ' . ($target =~ m{^(?!data)\w+:(/.*)} ? $1 : "descriptor $fd"));
    }
    !$one->{nice} || setpriority(0, 0, $one->{nice}) or give_up(201, 'set the priority');
    if ($one->{oomScore} && open my $file, '>', '/proc/self/oom_score_adj') { syswrite $file, $one->{oomScore} }
    for my $index (0 .. $#sockets) {
        if (open my $copy, '<&', $sockets[$index]) { fcntl $copy, F_SETFL, $one->{nonBlocking} ? O_NONBLOCK : 0 }
        POSIX::dup2($sockets[$index], 3 + $index) if $one->{passSockets};
    }
    set_limit(split /:/) or give_up(205, 'set a resource limit') for @{ $all->{limits} };
    unless ($switches && $one->{privileges} =~ /\+/) {
        !$sandbox || chdir($sandbox) && chroot '.' or give_up(226, 'enter the sandbox');
        switch_user(scalar $one->{privileges} =~ /!/) if $switches;
        !$one->{noNewPrivileges} || syscall($call{prctl}, $SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 or give_up(227, 'drop privileges');
    }
    my ($directory) = grep { -d } @{ $all->{workingDirectories} };
    chdir($directory // $one->{workingDirectories}) or give_up(200, "change to $one->{workingDirectories}");
    %ENV = (map({ split /=/, $_, 2 } @{ $all->{environment} }), map { $_ => $$ } 'SYSTEMD_EXEC_PID', @{ $all->{pidVariables} });
    exec {$_} @{ $all->{argv} // [] } for @{ $all->{paths} };
    give_up(203, "execute $all->{argv}[0]");
}

# Falls back to the highest value that the user may set.
sub set_limit {
    my ($resource, @wanted) = @_;
    my ($limits, $current) = (pack('qq', @wanted), pack 'x16');
    return 1 if syscall($call{prlimit}, 0, $resource + 0, $limits, 0) == 0;
    syscall $call{prlimit}, 0, $resource + 0, 0, $current;
    my $hard = (unpack 'QQ', $current)[1];
    $limits = pack 'QQ', map { $_ < 0 || $_ > $hard ? $hard : $_ } @wanted;
    return syscall($call{prlimit}, 0, $resource + 0, $limits, 0) == 0;
}

sub spawn {
    my ($one, $all) = @_;
    pipe my $reader, my $writer or die "cannot create a pipe: $!\n";
    my $pid = fork // die "cannot fork: $!\n";
    if ($pid == 0) {
        open $failure_pipe, '>&=', set_aside($writer);
        eval { execute($one, $all) };
        give_up(203, "prepare the process ($@)");
    }
    close $writer;
    ($pid_of{ $one->{role} }, $has_processes, $notify_access) = ($pid, 1, $one->{notifyAccess});
    delete @timers{qw(watchdog adopt)} if $one->{isStart};
    emit('spawned', $pid, 0, $one->{role});
    $failure_of{$pid} = $reader;
    on_readable($reader, sub { emit('executed', $pid) if !read_failure($pid) && $one->{reportExec} });
}

sub reap {
    my (@exits, $pid);
    receive_notifications();
    flush_status() if $pending_status;
    while (($pid = waitpid -1, POSIX::WNOHANG()) > 0) {
        $readers{ fileno $failure_of{$pid} }->() if $failure_of{$pid};
        for my $role (grep { $pid_of{$_} == $pid } keys %pid_of) { push @exits, [delete $pid_of{$role}, $?] }
    }
    $has_processes = $pid == 0 ? 1 : 0;
    emit('exited', @$_) for @exits;
    emit('state') unless @exits || $has_processes;
}

# A main process that is not a child sends no SIGCHLD.
sub poll_main {
    my $parent = parent_of($pid_of{main} // return);
    return emit('exited', delete $pid_of{main}) unless $parent;
    after('adopt', 250, \&poll_main) if $parent != $$;
}

sub adopt { $pid_of{main} = $_[0]; emit('adopted', $_[0]); poll_main() }

sub find_main {
    my ($file) = @_;
    my @pids = $file ? slurp($file) =~ /^\s*(\d+)/ : grep { parent_of($_) == $$ } descendants();
    return adopt($pids[0] + 0) if @pids == 1 && is_descendant($pids[0]);
    $file && $has_processes ? after('adopt', 50, sub { find_main($file) }) : emit('adopted');
}

# Notifications. Every event becomes a write to the cluster's log, so pings stay here and status texts are throttled.

sub reset_watchdog { $watchdog_ms > 0 ? after('watchdog', $watchdog_ms, sub { emit('watchdog') }) : delete $timers{watchdog} }

sub flush_status {
    return unless $pending_status;
    emit('notify', 0, 0, $pending_status);
    undef $pending_status;
    after('status', 1000, \&flush_status);
}

sub receive_notifications {
    for (1 .. 256) {
        # The control buffer has room for credentials only, so the kernel closes passed descriptors.
        my ($text, $credentials) = transfer('recvmsg', $notify, MSG_DONTWAIT, "\0" x 4096, "\0" x 32) or return;
        my ($pid, $sender) = unpack 'iI', $credentials;
        my %allows = (main => $pid == $pid_of{main}, exec => scalar grep { $_ == $pid } values %pid_of);
        $allows{all} = parent_of($pid) ? $pid == $$ || is_descendant($pid) : $sender == $uid;
        next unless $pid && $allows{$notify_access};
        reset_watchdog() if $text =~ s/^WATCHDOG=1$//m && $timers{watchdog};
        my ($main) = $text =~ /^MAINPID=(\d+)$/m;
        adopt($main + 0) if $main && is_descendant($main);
        if ($text =~ /^(?!STATUS=|BARRIER=)\w+=/m) { flush_status(); emit('notify', $pid, 0, $text) if @events < 1024 }
        elsif ($text =~ /^STATUS=/m) { $pending_status = $text; flush_status() unless $timers{status} }
    }
}

# Commands. Each gets the last value of each key, and all values of each key.

my %commands = (
    resume   => sub { @draft = (); $manager = $client; syswrite $manager, $_ for @events; answer($acknowledged) },
    stored   => sub { shift @events while @events && $events[0] =~ /^(\d+)/ && $1 <= $_[0]{sequence} },
    emit     => sub { warn "$_[0]{text}\n" if $_[0]{type} eq 'failed'; emit($_[0]{type}, 0, 0, $_[0]{text}) },
    read     => sub { answer(slurp($_[0]{path})) },
    glob     => sub { answer(join "\0", matches($_[0]{path})) },
    identity => sub {
        my @user = getpwuid $uid;
        my @variables = map { "$_=$ENV{$_}" } grep { !/^SHIM_/ } keys %ENV;
        answer(join "\0", $$, $uid, $gid, @user[0, 7, 8], scalar getgrgid($gid), (POSIX::uname())[1, 2, 4], @variables);
    },
    stat => sub {
        my $path = $_[0]{path};
        my $is_read_only = !POSIX::access($path, POSIX::W_OK()) && $! == POSIX::EROFS();
        my @stat = stat $path;
        answer(join ' ', map { $_ + 0 } @stat[2, 7], scalar -l $path, $is_read_only);
    },
    processes => sub { answer(join "\n", map { "$_ " . slurp("/proc/$_/cmdline") =~ tr/\0\n/  /r } descendants()) },
    spawn     => \&spawn,
    adopt     => sub { find_main($_[0]{file}) },
    watchdog  => sub { $watchdog_ms = $_[0]{ms}; reset_watchdog() },
    kill      => sub {
        my ($whom, @signals) = ($_[0]{whom}, @{ $_[1]{signals} // return });
        return signal_all(@signals) if $whom eq 'all';
        for my $signal (@signals) { kill $signal, map { $pid_of{$_} } grep { $whom eq 'tracked' || $whom eq $_ } keys %pid_of }
    },
    remove => sub {
        my $all = $_[1];
        require File::Path;
        # In a sandbox, a directory is a mount point and can only be emptied.
        as_user(sub { unlink @{ $all->{files} // [] }; File::Path::remove_tree(@{ $all->{directories} }, { error => \my $errors }) });
    },
    listen => sub {
        my ($one, $all) = @_;
        push @listeners, open_listener($one, split /:/, $_, 2) || die "cannot listen on $_: $!\n" for @{ $all->{addresses} };
        emit('listening');
    },
    poll => sub {
        my $ready = '';
        vec($ready, fileno $_, 1) = 1 for @listeners;
        my $is_pending = select($ready, undef, undef, 0) > 0;
        my $report = sub { delete $readers{ fileno $_ } for @listeners; emit('traffic', 0, $is_pending) };
        for my $listener (@listeners) { on_readable($listener, $_[0]{accept} ? sub { accept_connection($listener) } : $report) }
    },
    sockets => sub {
        my $fds = pack 'i*', map { fileno $_ } $_[0]{connection} ? $connections{ $_[0]{connection} } // () : @listeners;
        transfer('sendmsg', $client, 0, "\0", pack('Qii', 16 + length $fds, SOL_SOCKET, SCM_RIGHTS) . $fds);
    },
    close    => sub { delete $connections{ $_[0]{connection} } },
    unlisten => sub { discard(splice @listeners); %connections = (); unlink @{ $_[1]{files} // [] } },
    watch    => sub {
        my ($one, $all) = @_;
        make_directory($_, $one->{directoryMode}) or die "cannot create $_: $!\n" for @{ $all->{directories} };
        watch_paths($all->{patterns} // [], { map { $_ => version_of($_) } @{ $all->{paths} } }, 1);
    },
    unwatch => sub { delete $timers{paths} },
    step    => sub { push @draft, [@_] },
    plan    => sub { ($step_ms, @plan) = ($_[0]{timeoutMs}, splice @draft) unless $is_alone },
    drain   => \&watch_manager,
    exit    => sub { end() unless $is_alone },
);

sub end { $is_ending = 1; signal_all(POSIX::SIGTERM(), POSIX::SIGCONT()) if $has_processes }

# A manager that stores no event has lost its quorum, or its way to this machine.
sub watch_manager {
    emit('state');
    my $sent = $sequence;
    after('end', 3000, sub { @events && $events[0] =~ /^(\d+)/ && $1 <= $sent ? next_step() : watch_manager() });
}

# Stops the unit without the manager, by the plan that it has left: see src/core/stop-plan.ts.
sub next_step {
    $is_alone = 1;
    undef $awaited;
    delete $timers{end};
    my ($one, $all) = @{ shift(@plan) // return end() };
    eval { $commands{ $one->{does} }->($one, $all); 1 } or warn $@;
    $awaited = $one->{whom} // 'control';
    after('end', $step_ms, \&next_step);
}

sub is_step_done { $awaited && !($awaited eq 'all' ? $has_processes : $awaited eq 'tracked' ? %pid_of : $pid_of{$awaited}) }

sub handle_line {
    my ($line, $socket) = @_;
    my ($number, $op, @fields) = split / /, $line;
    my (%one, %all);
    for (@fields) {
        my ($key, $value) = split /=/, $_, 2;
        push @{ $all{$key} }, $one{$key} = $value =~ s/%(..)/chr hex $1/ger;
    }
    return if $number && ($number != $acknowledged + 1 || $is_ending || $is_alone);
    $acknowledged = $number if $number;
    my $before = $sequence;
    $client = $socket;
    eval { $commands{$op}->(\%one, \%all); 1 } or do { warn $@; emit('failed', 0, 0, $@ =~ s/\n$//r) };
    emit('state') if $number && $sequence == $before;
}

sub serve {
    my ($socket, $input) = @_;
    on_readable($socket, sub {
        return discard($socket) unless sysread $socket, $input, 65536, length $input;
        handle_line("$1", $socket) while $input =~ s/^(.*)\n//;
    });
}

# SIGTERM means that the pod is being deleted, or its machine shuts down. The manager gets a second to take over.
sub handle_signal {
    sysread $_[0], my $info, 128;
    return reap() if unpack('I', $info) == POSIX::SIGCHLD();
    emit('evicted');
    after('end', 1000, \&next_step) unless $timers{end};
}

$0 = "revoada-shim $ENV{SHIM_UNIT}";
$ENV{TAKES_STOP_PLAN} = 1;
$SIG{PIPE} = 'IGNORE';
if (opendir my $inherited, '/proc/self/fd') { POSIX::close($_) for grep { $_ > 2 } readdir $inherited }
if ($switches) {
    leave_sandbox();
    # Lets the user reopen /dev/stdout and /dev/stderr.
    chown $uid, $gid, grep { -p } \*STDOUT, \*STDERR;
}
syscall($call{prctl}, $SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0 or die "cannot become a subreaper: $!\n";
POSIX::sigprocmask(POSIX::SIG_BLOCK(), POSIX::SigSet->new(POSIX::SIGCHLD(), POSIX::SIGTERM()));
my $mask = pack 'Q', 1 << (POSIX::SIGCHLD() - 1) | 1 << (POSIX::SIGTERM() - 1);
open my $signals, '<&=', syscall($call{signalfd}, -1, $mask, 8, $CLOEXEC) or die "cannot receive signals: $!\n";
on_readable($signals, sub { handle_signal($signals) });

socket $notify, AF_UNIX, SOCK_DGRAM, 0;
setsockopt $notify, SOL_SOCKET, SO_PASSCRED, 1;
bind $notify, (socket_address("\@revoada-notify-$pod"))[1] or die "cannot bind the notification socket: $!\n";
on_readable($notify, \&receive_notifications);

socket my $server, AF_UNIX, SOCK_STREAM, 0;
bind($server, shim_address($pod)) && listen($server, 64) or die "cannot bind the control socket: $!\n";
on_readable($server, sub { my $socket; serve($socket, '') if accept($socket, $server) && is_own_user($socket) });

until ($is_ending && !$has_processes) {
    run_once();
    next_step() while is_step_done();
}
exit 0;
