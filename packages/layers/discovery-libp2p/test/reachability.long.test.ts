import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { multiaddr } from "@multiformats/multiaddr";
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { expect, test } from "vitest";
import { rendezvousOf } from "../src/core/rendezvous.ts";
import { createNetwork } from "../src/network.ts";
import { Reachability } from "../src/reachability.ts";
import { group } from "./kit.ts";

test("every address that libp2p listens on is confirmed for as long as it runs", () => {
  const listening = [multiaddr("/ip4/198.51.100.7/tcp/7401"), multiaddr("/ip4/10.0.0.7/tcp/7401")];
  const confirmed: unknown[] = [];
  const events = new EventTarget();
  const reachability = new Reachability({
    events,
    transportManager: { getAddrs: () => listening },
    addressManager: { confirmObservedAddr: (address, options) => confirmed.push([String(address), options]) },
  });
  reachability.start();
  events.dispatchEvent(new Event("transport:listening"));
  const options = { type: "transport", ttl: Number.MAX_SAFE_INTEGER };
  expect(confirmed).toEqual(listening.map((address) => [String(address), options]));
});

test("a network that runs has its addresses confirmed", async () => {
  const network = await createNetwork({
    privateKey: await generateKeyPairFromSeed("Ed25519", new Uint8Array(32).fill(1)),
    rendezvous: rendezvousOf(group),
    listen: ["/ip4/127.0.0.1/tcp/0"],
    mdns: undefined,
    dht: false,
    peers: [],
    isWelcome: () => true,
  });
  const { addressManager } = (network as any).components;
  const confirmed: string[] = [];
  const confirm = addressManager.confirmObservedAddr.bind(addressManager);
  addressManager.confirmObservedAddr = (address: unknown, options: unknown) => {
    confirmed.push(String(address));
    confirm(address, options);
  };
  await network.start();
  expect(confirmed).toEqual([expect.stringMatching(/^\/ip4\/127\.0\.0\.1\/tcp\/\d{2,5}$/)]);
  await network.stop();
});

test("nodes with public addresses find each other and a blob", { timeout: 60_000 }, ({ skip }) => {
  skip(
    spawnSync("unshare", ["--net", "ip", "link"]).status !== 0,
    "a network namespace needs root and iproute2 on Linux",
  );
  // libp2p counts documentation ranges as private. These addresses exist only on the loopback of a namespace without any other link.
  const setup = 'ip link set lo up && ip address add 203.0.114.0/24 dev lo && exec "$@"';
  const program = [
    process.execPath,
    "--conditions=@revoada/source",
    join(import.meta.dirname, "fixtures/public-addresses.ts"),
  ];
  const hosts = [1, 2, 3].map((host) => `203.0.114.${host}`);
  const result = spawnSync("unshare", ["--net", "sh", "-c", setup, "sh", ...program, ...hosts], {
    encoding: "utf8",
    timeout: 45_000,
  });
  expect(result.stdout, result.stderr).toBe("found\n");
});
