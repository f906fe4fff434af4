import { fileURLToPath } from "node:url";
import { Machine, whyNoContainers } from "@revoada/harness/machines";
import { TemporaryDirectory } from "../leftovers.ts";
import { packagedCommand } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { markdownTable, milliseconds, ratioOfRounds, words } from "../table.ts";

/** The times of one round, in milliseconds. */
export type Round = Record<"bare" | "container" | "process" | "endpoint", number>;

const node = [process.execPath, "--conditions=@revoada/source"];
const driver = fileURLToPath(new URL("round.ts", import.meta.url));
const address = "192.0.2.1";

/** Measures the time from applying a Deployment to its first answer, beside bare CRI calls to the same containerd. */
export async function measure({ quick, rounds: count = quick ? 3 : 15, say }: Scope): Promise<string> {
  const obstacle = whyNoContainers();
  if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
  await using directory = new TemporaryDirectory("containers");
  await using machine = new Machine(directory.path);
  await machine.powerOn();
  await machine.run("sh", "-ec", `ip link add eth0 up type bridge; ip address add ${address}/24 dev eth0`);
  await machine.startContainerd();
  const flags = `--bootstrap --strategy solo --listen ${address}:7400 --processes on --resolv-conf /dev/null`.split(
    " ",
  );
  await machine.startDaemon([packagedCommand()], ...flags, "--containers", machine.socket);

  const rounds: Round[] = [];
  // Round 0 warms up.
  for (let index = 0; index <= count; index += 1) {
    const round = JSON.parse(await machine.run(...node, driver, directory.path, address, String(index))) as Round;
    say(
      `round ${index}: ${Object.entries(round)
        .map(([name, ms]) => `${name} ${milliseconds(ms)}`)
        .join(", ")}`,
    );
    if (index > 0) rounds.push(round);
  }
  const row = (title: string, key: keyof Round): readonly string[] => {
    const times = rounds.map((round) => round[key]);
    const ratios =
      key === "container" || key === "process" ? rounds.map((round) => round[key] / round.bare) : undefined;
    return [title, milliseconds(median(times)), milliseconds(Math.max(...times)), ratioOfRounds(ratios)];
  };
  return markdownTable(
    [words("until the first answer"), "median", "worst", "× bare CRI"],
    [
      row("bare CRI calls", "bare"),
      row("apply a Deployment of a container", "container"),
      row("apply a Deployment of a process", "process"),
      row("from a running container to its Service", "endpoint"),
    ],
  );
}
