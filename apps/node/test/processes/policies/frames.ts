/** Ethernet frames in hex, with any source. */

export interface Station {
  readonly mac: string;
  readonly address: string;
}

const hex = (value: number, bytes: number): string => value.toString(16).padStart(2 * bytes, "0");
const ip = (address: string): string => Buffer.from(address.split(".").map(Number)).toString("hex");
const mac = (station: Station): string => station.mac.replaceAll(":", "");

export const textOf = (text: string): string => Buffer.from(text).toString("hex");

function packet(from: Station, to: Station, protocol: number, payload: string): string {
  const header = (checksum: number) =>
    `4500${hex(20 + payload.length / 2, 2)}0000000040${hex(protocol, 1)}${hex(checksum, 2)}${ip(from.address)}${ip(to.address)}`;
  const sum = (header(0).match(/..../g) as string[]).reduce((total, word) => total + Number.parseInt(word, 16), 0);
  return `${mac(to)}${mac(from)}0800${header(0xffff - (sum % 0xffff))}${payload}`;
}

export function udp(from: Station, to: Station, payload: string, port = 80): string {
  return packet(from, to, 17, `${hex(4000, 2)}${hex(port, 2)}${hex(8 + payload.length / 2, 2)}0000${payload}`);
}

/** The first packet of an association (RFC 9260, section 3.3.2), for kernels without SCTP sockets. */
export function sctpInit(from: Station, to: Station, port: number): string {
  const bytes = Buffer.from(`0fa0${hex(port, 2)}${hex(0, 8)}01000014000000010000ffff0001000100000001`, "hex");
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  bytes.writeInt32LE(~crc, 8);
  return packet(from, to, 132, bytes.toString("hex"));
}

/** Linux takes a frame of VLAN 0 like one without a tag. */
export function tagged(frame: string, type: "8100" | "88a8"): string {
  return `${frame.slice(0, 24)}${type}0000${frame.slice(24)}`;
}

export function vxlan(from: Station, to: Station, frame: string): string {
  return udp(from, to, `08000000${hex(7276, 3)}00${frame}`, 4789);
}

export function arpRequest(from: Station, to: Station): string {
  return `${mac(to)}${mac(from)}08060001080006040001${mac(from)}${ip(from.address)}${hex(0, 6)}${ip(to.address)}`;
}
