import { expect, test } from "vitest";
import { isPublicIpv4 } from "../src/ipv4.ts";

test.for([
  "198.51.100.11",
  "203.0.113.11",
  "9.255.255.255",
  "11.0.0.0",
  "100.63.255.255",
  "100.128.0.0",
  "172.15.255.255",
  "172.32.0.0",
  "192.169.0.0",
  "223.255.255.255",
])("%s is a public address", (address) => expect(isPublicIpv4(address)).toBe(true));

test.for([
  "0.0.0.0",
  "10.255.255.255",
  "100.64.0.0",
  "100.127.255.255",
  "127.0.0.1",
  "169.254.3.4",
  "172.16.0.0",
  "172.31.255.255",
  "192.0.2.11",
  "192.168.1.1",
  "224.0.0.251",
  "255.255.255.255",
])("%s is no public address", (address) => expect(isPublicIpv4(address)).toBe(false));

test.for(["", "example.org", "2001:db8::1", "203.0.113.11:7400", "203.0.113.11/32", "203.0.113.256", "203.0.113"])(
  "%j is no IPv4 address, and so not public",
  (text) => expect(isPublicIpv4(text)).toBe(false),
);
