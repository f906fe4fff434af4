import { execFile, type SpawnOptions } from "node:child_process";
import { promisify } from "node:util";
import type { Servers } from "../../src/etcd/servers.ts";
import { PeerProcess } from "../../src/peer-process.ts";

/** A program in the background. */
export class Background extends PeerProcess {
  stdout = "";
  stderr = "";

  constructor(program: string, args: readonly string[], options: SpawnOptions = {}) {
    super();
    const child = this.spawn(program, args, { ...options, stdio: "pipe" });
    child.stdout?.on("data", (text) => (this.stdout += text));
    child.stderr?.on("data", (text) => (this.stderr += text));
  }

  interrupt(): void {
    this.child?.kill("SIGINT");
  }
}

/** Runs a program to its end, and returns what it printed. */
export async function output(program: string, args: readonly string[], input = ""): Promise<string> {
  const running = promisify(execFile)(program, args, { timeout: 60_000 });
  running.child.stdin?.on("error", () => {}).end(input);
  return (await running).stdout.trim();
}

/** The flags with which `etcdctl` reaches all servers. */
export function etcdctlFlags(servers: Servers): readonly string[] {
  const { members, tls } = servers;
  return [
    `--endpoints=${members.map((member) => servers.urlOf(member)).join(",")}`,
    "--dial-timeout=20s",
    "--command-timeout=20s",
    ...(tls === undefined ? [] : [`--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`]),
  ];
}
