# Connects standard input and output to the pod's shim. The manager runs it with `exec`.
use strict;
use Socket;

$0 = "revoada-relay $ENV{SHIM_UNIT}";
socket my $shim, AF_UNIX, SOCK_STREAM, 0;
for (my $tries = 1; !connect $shim, pack_sockaddr_un("\0revoada-unit-$ENV{SHIM_POD}"); $tries++) {
    die "cannot reach the shim: $!\n" if $tries == 500;
    select undef, undef, undef, 0.01;
}
(unpack 'iI', getsockopt $shim, SOL_SOCKET, SO_PEERCRED)[1] == $> or die "another user holds the shim's socket\n";

while (1) {
    my $ready = '';
    vec($ready, $_, 1) = 1 for 0, fileno $shim;
    next if select($ready, undef, undef, undef) < 1;
    my ($from, $to) = vec($ready, fileno $shim, 1) ? ($shim, \*STDOUT) : (\*STDIN, $shim);
    sysread $from, my $bytes, 65536 or exit 0;
    substr $bytes, 0, syswrite($to, $bytes) // exit(1), '' while length $bytes;
}
