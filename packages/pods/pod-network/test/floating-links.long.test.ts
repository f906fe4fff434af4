import { spawnSync } from "node:child_process";
import { describe, expect, test } from "vitest";

const canRun = spawnSync("unshare", ["--net", "arping", "-V"]).status === 0;

/** Runs a program on a host that knows two neighbours, and has just taken the address of one. Returns its output. */
function afterTakeover(program: string): string {
  const setup = `ip link add eth0 up type veth peer other; ip link set other up; ip address add 192.0.2.1/24 dev eth0
    for host in 101 254; do ip neighbor add 192.0.2.$host lladdr 02:00:00:00:00:02 dev eth0 nud stale; done
    exec "$@"`;
  const takeover = `const { FloatingLinks } = await import(process.argv[1] + "/floating-links.ts");
    await using links = new FloatingLinks();
    await links.put("192.0.2.101", "eth0", () => 60);
    await links.announce("192.0.2.101", "eth0");`;
  const node = [process.execPath, "--conditions=@revoada/source", "-e", takeover + program];
  const command = ["--net", "sh", "-ec", setup, "sh", ...node, `${import.meta.dirname}/../src`];
  const { stdout, stderr, status } = spawnSync("unshare", command, { encoding: "utf8", timeout: 20_000 });
  expect(status, stderr).toBe(0);
  return stdout;
}

describe.skipIf(!canRun)("a host with a floating address (needs root and arping)", () => {
  test("has forgotten its former holder", () => {
    const neighbours = afterTakeover('child_process.execSync("ip -4 neighbor show", { stdio: "inherit" });');
    expect(neighbours.match(/^\S+/gm)).toEqual(["192.0.2.254"]);
  });

  test("sets addresses with an ip that keeps its output in a buffer, and goes on after a refusal", () => {
    const program = `const folder = fs.mkdtempSync(os.tmpdir() + "/revoada-ip-");
      const real = child_process.execSync("command -v ip", { encoding: "utf8" }).trim();
      fs.writeFileSync(folder + "/ip", "#!/bin/sh\\nexec " + real + ' "$@" >/dev/null', { mode: 0o755 });
      process.env.PATH = folder + ":" + process.env.PATH;
      await using silent = new FloatingLinks();
      for (const [host, device] of [[102, "eth0"], [103, "absent"], [104, "eth0"]])
        console.log(await silent.put("192.0.2." + host, device, () => 60).catch(({ message }) => message));
      child_process.execFileSync(real, ["-brief", "-4", "address", "show", "eth0"], { stdio: "inherit" });
      fs.rmSync(folder, { recursive: true });`;
    expect(afterTakeover(program)).toMatch(/^true\nip failed: Cannot find device "absent"\ntrue\n.*\.102.*\.104/);
  });

  test("exits although an announcement was under way when its links were disposed of", () => {
    const program = `const late = links.announce("192.0.2.101", "eth0");
      await links[Symbol.asyncDispose]();
      await late;`;
    expect(afterTakeover(program)).toBe("");
  });

  test("finds the wanted ports that listen on all addresses, also those of IPv6", () => {
    const program = `child_process.execSync("ip link set lo up");
      for (const [port, host] of [[1, "0.0.0.0"], [2, "::"], [3, "127.0.0.1"], [4, "0.0.0.0"]])
        await new Promise((resolve) => net.createServer().listen(port, host, resolve).unref());
      for (const wanted of [[1, 2], [1, 3, 5], [], undefined])
        console.log((await links.wildcardPorts(wanted)).toSorted().join());`;
    expect(afterTakeover(program)).toBe("1,2\n1\n\n1,2,4\n");
  });

  test("has no result for a probe of it, unlike for one of a silent neighbour", () => {
    const program = `const { askFromHost } = await import(process.argv[1] + "/probes/echo.ts");
      const clock = { schedule: (_delayMs, action) => (setImmediate(action), () => undefined) };
      for (const host of ["192.0.2.101", "192.0.2.254"])
        console.log(String(await askFromHost({ host, port: 7400 }, { responder: "10.244.1.254", mtu: 1400 }, { clock })));`;
    expect(afterTakeover(program)).toBe("undefined\nsilent\n");
  });
});
