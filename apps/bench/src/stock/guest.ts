/** The Debian guest, and the workstation beside it. This process must have a network namespace of its own. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { eventually, type WaitOptions } from "@revoada/harness";

/** Without KVM, the guest is some thirty times slower than its host. */
const patienceMs = 1_800_000;

/** Runs a script, shows what it prints, and resolves with that. Rejects if it fails. */
async function bash(prelude: string, script: string, directory: string, isQuiet: boolean): Promise<string> {
  const child = spawn("bash", ["-eo", "pipefail", "-c", `${prelude}\n${script}`], {
    cwd: directory,
    stdio: ["ignore", "pipe", "pipe"],
    timeout: patienceMs,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on("line", (line) => {
      output += `${line}\n`;
      if (!isQuiet) console.log(`      ${line.replace(/rvd1\S+/, "rvd1…")}`);
    });
  const [status] = (await once(child, "close")) as [number | null];
  if (status !== 0) throw new Error(`exit status ${status}: ${script}\n${output}`);
  return output.trim();
}

function quote(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** The options of a wait for the emulated guest. */
export function slowly(withinMs = 300_000): WaitOptions {
  return { withinMs, intervalMs: 2_000 };
}

/** A machine at 192.0.2.11. Its gateway is the workstation, which leads nowhere. */
export class Guest {
  /** The workstation's working directory. */
  readonly directory: string;
  readonly #cache: string;
  readonly #qemu: ChildProcess;
  readonly #replies: AsyncIterator<string>;

  /** Boots a new disk, or resumes from a snapshot of an earlier run. */
  constructor(cache: string, snapshot: string | undefined) {
    this.#cache = cache;
    this.directory = join(cache, "run");
    const disk = join(this.directory, "disk.qcow2");
    rmSync(join(this.directory, "ssh"), { force: true });
    if (snapshot === undefined)
      execFileSync("qemu-img", ["create", "-q", "-f", "qcow2", "-F", "raw", "-b", join(cache, "base.img"), disk]);
    execFileSync("ip", ["-batch", "-"], {
      input: `link set lo up
        tuntap add lan mode tap
        link set lan address 02:00:00:00:00:01 up
        address add 192.0.2.1/24 dev lan\n`,
    });
    spawn("busybox", ["httpd", "-f", "-p", "192.0.2.1:80", "-h", join(cache, "mirror")], { stdio: "ignore" }).unref();
    const options = [
      // An older processor is faster to emulate. So is a kernel without address randomization.
      ["-accel", "tcg,tb-size=1024", "-cpu", "Nehalem", "-m", "3072", "-nodefaults", "-display", "none"],
      ["-kernel", join(cache, "root/vmlinuz"), "-initrd", join(cache, "root/initrd.img")],
      ["-append", "root=/dev/vda ro console=ttyS0 quiet mitigations=off norandmaps cryptomgr.notests"],
      ["-drive", `file=${disk},if=virtio,cache=unsafe`, "-device", "virtio-rng-pci"],
      ["-netdev", "tap,id=lan,ifname=lan,script=no,downscript=no", "-device", "virtio-net-pci,netdev=lan,romfile="],
      ["-serial", `file:${join(this.directory, "console.log")}`, "-qmp", "stdio"],
      snapshot === undefined ? [] : ["-loadvm", snapshot],
    ];
    const qemu = spawn("qemu-system-x86_64", options.flat(), { stdio: ["pipe", "pipe", "inherit"] });
    this.#qemu = qemu;
    this.#replies = createInterface(qemu.stdout)[Symbol.asyncIterator]();
  }

  /** Resolves once one can log in. */
  async connect(): Promise<void> {
    await this.#order("qmp_capabilities");
    await eventually(() => this.ask("true"), slowly(patienceMs));
  }

  /** Types a script on the workstation, where `ssh` and `scp` know the guest's key. */
  workstation(script: string, isQuiet = false): Promise<string> {
    const options = [
      `-F none -i ${quote(join(this.#cache, "key"))} -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=error`,
      "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=60 -o ServerAliveInterval=30",
      "-o ControlMaster=auto -o ControlPath=ssh -o ControlPersist=yes",
    ].join(" ");
    const prelude = `ssh() { command ssh ${options} "$@"; }; scp() { command scp ${options} "$@"; }
      export KUBECONFIG=$PWD/kubeconfig KUBECACHEDIR=$PWD/kube-cache no_proxy='*' NO_PROXY='*'`;
    return bash(prelude, script, this.directory, isQuiet);
  }

  /** Types a script on the guest, as root. */
  run(script: string, isQuiet = false): Promise<string> {
    const remote = `export DEBIAN_FRONTEND=noninteractive; set -eo pipefail\n${script}`;
    return this.workstation(`ssh root@192.0.2.11 ${quote(remote)}`, isQuiet);
  }

  /** As {@link run}, without showing the output. */
  ask(script: string): Promise<string> {
    return this.run(script, true);
  }

  /** Saves disk and memory. The guest's clock stands still meanwhile. */
  async save(snapshot: string): Promise<void> {
    const complaint = await this.#order("human-monitor-command", { "command-line": `savevm ${snapshot}` });
    if (complaint !== "") throw new Error(`cannot save the guest: ${String(complaint)}`);
  }

  /** QEMU writes its disk before it exits. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#qemu.kill()) await once(this.#qemu, "exit");
  }

  async #order(execute: string, parameters = {}): Promise<unknown> {
    this.#qemu.stdin?.write(`${JSON.stringify({ execute, arguments: parameters })}\n`);
    for (;;) {
      const line = await this.#replies.next();
      if (line.done === true) throw new Error("QEMU has exited");
      const reply = JSON.parse(line.value) as { readonly return?: unknown; readonly error?: { readonly desc: string } };
      if (reply.error !== undefined) throw new Error(`QEMU refuses ${execute}: ${reply.error.desc}`);
      if ("return" in reply) return reply.return;
    }
  }
}
