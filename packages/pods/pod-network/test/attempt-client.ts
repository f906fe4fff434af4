/** Runs in a network namespace of its own: begins a connection that gets no answer, and then gives the Service a backend that answers. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { Firewall } from "../src/firewall.ts";
import { service } from "./objects.ts";
import { rulesOf } from "./rules.ts";

// Nothing answers behind the default route.
const network = `link set lo up
link add eth0 type veth peer name other address 02:00:00:00:00:01
link set eth0 up
link set other up
address add 192.0.2.1/24 dev eth0
address add 10.244.0.1/32 dev lo
neighbor add 192.0.2.2 lladdr 02:00:00:00:00:01 dev eth0
route add default via 192.0.2.2`;
execFileSync("ip", ["-batch", "-"], { input: network });

const server = createServer((socket) => socket.destroy()).listen(8080, "10.244.0.1");
await once(server, "listening");
const directory = mkdtempSync(join(tmpdir(), "revoada-attempts-"));
try {
  await using firewall = new Firewall(directory);
  await firewall.apply(rulesOf(process.argv[2] === "dead-backend" ? service("web", {}, ["10.244.1.2"]) : []));
  const client = connect(80, "10.96.0.20");
  await setImmediate();
  await firewall.apply(rulesOf(service("web", {}, ["10.244.0.1"])));
  await once(client, "connect", { signal: AbortSignal.timeout(20_000) });
  console.log("connected");
} finally {
  rmSync(directory, { recursive: true });
}
process.exit();
