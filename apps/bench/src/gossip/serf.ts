import { createInterface } from "node:readline";
import { stablePort } from "@revoada/node/unstable/fleet";
import { hostMs, pause } from "../host.ts";
import { PeerProcess, versionOf } from "../peer-process.ts";
import type { Scope } from "../scope.ts";

/** Timings of three agents with the `local` profile, in milliseconds. */
export interface SerfFigures {
  readonly version: string;
  /** SIGKILL → both other agents report the member as failed. */
  readonly killedMs: readonly number[];
}

const patienceMs = 60_000;

/** The version of the `serf` on the path, or undefined if it is not installed. */
export function serfVersion(): string | undefined {
  return versionOf("serf", "version", /^(?:Serf )?v?(\d\S*)/m);
}

/** A Serf agent and its output. */
class SerfAgent extends PeerProcess {
  readonly name: string;
  readonly address: string;
  readonly #rpc: string;
  readonly #waiting = new Map<string, (atMs: number) => void>();

  constructor(name: string, port: number, rpcPort: number) {
    super();
    this.name = name;
    this.address = `127.0.0.1:${port}`;
    this.#rpc = `127.0.0.1:${rpcPort}`;
  }

  start(join: readonly string[]): void {
    const { stdout } = this.spawn(
      "serf",
      [
        "agent",
        ...[`-node=${this.name}`, `-bind=${this.address}`, `-rpc-addr=${this.#rpc}`, "-profile=local"],
        ...join.map((address) => `-retry-join=${address}`),
      ],
      { stdio: ["ignore", "pipe", "ignore"] },
    );
    if (stdout !== null) createInterface({ input: stdout }).on("line", (line) => this.#heard(line));
  }

  #heard(line: string): void {
    const event = /EventMember(\w+): (\S+)/.exec(line);
    const name = `${event?.[1]} ${event?.[2]}`;
    this.#waiting.get(name)?.(hostMs());
    this.#waiting.delete(name);
  }

  /** Resolves with the time at which the agent next reports a member event, such as a failure or a join. */
  says(event: "Failed" | "Join", name: string): Promise<number> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`${this.name} did not say ${event} ${name} within ${patienceMs} ms`)),
        patienceMs,
      );
      this.#waiting.set(`${event} ${name}`, (atMs) => {
        clearTimeout(timer);
        resolve(atMs);
      });
    });
  }
}

/** Kills one of three agents again and again. */
export async function measureSerf(version: string, times: number, say: Scope["say"]): Promise<SerfFigures> {
  const agents: SerfAgent[] = [];
  for (let index = 1; index <= 3; index += 1)
    agents.push(new SerfAgent(`agent-${index}`, await stablePort(), await stablePort()));
  const [first, second, third] = agents as [SerfAgent, SerfAgent, SerfAgent];
  const killedMs: number[] = [];
  try {
    const joined = [first.says("Join", second.name), first.says("Join", third.name), second.says("Join", third.name)];
    first.start([]);
    second.start([first.address]);
    third.start([first.address]);
    await Promise.all(joined);
    for (let time = 1; time <= times; time += 1) {
      await pause(1_000 + Math.random() * 500);
      const failed = [first, second].map((agent) => agent.says("Failed", third.name));
      const atMs = hostMs();
      await third.kill();
      killedMs.push(Math.max(...(await Promise.all(failed))) - atMs);
      const back = [first, second].map((agent) => agent.says("Join", third.name));
      third.start([first.address]);
      await Promise.all(back);
    }
  } finally {
    await Promise.all(agents.map((agent) => agent.kill()));
  }
  say(`serf, ms from kill to failed at both others: ${killedMs.map((each) => Math.round(each)).join(", ")}`);
  return { version, killedMs };
}
