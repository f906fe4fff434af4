import { expect, test } from "vitest";
import { modeFact, type ModeSource, shouldEncrypt as decide } from "../src/pods/network-mode.ts";

const rented = "203.0.113.12";
const atHome = "192.168.1.12";
const shouldEncrypt = (address: string, members: readonly ModeSource[], canEncrypt = false) =>
  decide(address, members, canEncrypt);

function member(host: string, { setting = "default", mode = "", isLimited = false } = {}): ModeSource {
  return { addresses: [`${host}:7400`], facts: new Map([[modeFact, setting]]), mode: mode || undefined, isLimited };
}

test("a new cluster encrypts if it can, but a node that can does not leave a cluster that does not", () => {
  expect(shouldEncrypt(atHome, [member(atHome)], true)).toBe(true);
  expect(shouldEncrypt(atHome, [member("192.168.1.11", { mode: "auto" }), member(atHome)], true)).toBe(false);
});

test("a new cluster without WireGuard must encrypt if it is on public addresses", () => {
  expect(shouldEncrypt(rented, [member(rented)])).toBe(true);
  expect(shouldEncrypt(rented, [member(rented), member("198.51.100.11"), member("c.example.org")])).toBe(true);
  expect(shouldEncrypt(atHome, [member(atHome)])).toBe(false);
});

test("the nodes of a new cluster with local and public addresses agree", () => {
  const members = [member(atHome), member(rented)];
  expect([atHome, rented].map((own) => shouldEncrypt(own, members))).toEqual([false, false]);
});

test("a new node follows the founder's setting before any Node has a mode", () => {
  expect(shouldEncrypt(atHome, [member("192.168.1.11", { setting: "wireguard" }), member(atHome)])).toBe(true);
  for (const setting of ["auto", "vxlan"])
    expect(shouldEncrypt(rented, [member("198.51.100.11", { setting }), member(rented)])).toBe(false);
});

test("a new node of an unencrypted cluster of an earlier release does not encrypt", () => {
  const old = { ...member("198.51.100.11", { mode: "auto" }), facts: new Map() };
  expect(shouldEncrypt(rented, [old, member(rented)])).toBe(false);
  expect(shouldEncrypt(rented, [{ ...old, isLimited: true }, member(rented)])).toBe(false);
});

test("a worker's mode does not outweigh that of a master", () => {
  const worker = (mode: string) => member("198.51.100.20", { mode, isLimited: true });
  expect(shouldEncrypt(rented, [member("198.51.100.11", { mode: "wireguard" }), worker("auto")])).toBe(true);
  expect(shouldEncrypt(rented, [member("198.51.100.11", { mode: "auto" }), worker("wireguard")])).toBe(false);
});
