import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const canRun = spawnSync("unshare", ["--net", "arping", "-V"]).status === 0;

test.skipIf(!canRun)("a host that takes an address forgets its former holder (needs root and arping)", () => {
  const setup = `ip link add eth0 up type veth peer other; ip link set other up; ip address add 192.0.2.1/24 dev eth0
    for host in 101 254; do ip neighbor add 192.0.2.$host lladdr 02:00:00:00:00:02 dev eth0 nud stale; done
    "$@"; ip -4 neighbor show`;
  const program = `const { FloatingLinks } = await import(process.argv[1]);
    await using links = new FloatingLinks();
    await links.put("192.0.2.101", "eth0", () => 60);
    await links.announce("192.0.2.101", "eth0");`;
  const module = `${import.meta.dirname}/../src/floating-links.ts`;
  const node = [process.execPath, "--conditions=@revoada/source", "-e", program, module];
  const { stdout, stderr } = spawnSync("unshare", ["--net", "sh", "-ec", setup, "sh", ...node], { encoding: "utf8" });
  expect(stdout.match(/^\S+/gm), stderr).toEqual(["192.0.2.254"]);
});
