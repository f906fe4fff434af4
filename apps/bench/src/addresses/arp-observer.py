"""Broadcasts an ARP request for each address every 10 ms, and prints `REQUEST ADDRESS MAC` for each reply. Node has no packet sockets.

Arguments: a link in promiscuous mode, an unused address to ask from, and the addresses. The number of a request is in its sender's MAC address,
which a reply repeats. The kernel ignores replies to that address, so they do not refresh the client's ARP cache.
"""
import itertools
import select
import socket
import struct
import sys
import time

ARP, IPV4, REQUEST, REPLY = 0x0806, 0x0800, 1, 2
PACKET = struct.Struct("!HHBBH6s4s6s4s")

link = sys.argv[1]
source, *targets = map(socket.inet_aton, sys.argv[2:])
wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
wire.bind((link, ARP))

for number in itertools.count():
    sender = b"\x06" + number.to_bytes(5, "big")
    for target in targets:
        wire.sendto(PACKET.pack(1, IPV4, 6, 4, REQUEST, sender, source, bytes(6), target), (link, ARP, 0, 0, b"\xff" * 6))
    time.sleep(0.01)
    while select.select([wire], [], [], 0)[0]:
        *_, operation, mac, address, asker, asker_address = PACKET.unpack_from(wire.recv(128))
        if operation == REPLY and asker_address == source:
            print(asker.hex(), socket.inet_ntoa(address), mac.hex(":"), flush=True)
