import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { processDirectory } from "@revoada/host";
import { processRuntime } from "@revoada/workload/agent";
import { onTestFinished } from "vitest";
import { Daemon, until } from "./revoada.ts";

export const hasSupervisor = spawnSync("supervisord", ["--version"]).status === 0;

/** Runs supervisorctl against the socket `rpc.sock` of a directory. A non-zero exit code is appended to the output. */
export function supervisorctl(directory: string, command: string): Promise<string> {
  return new Promise((resolve) => {
    execFile("supervisorctl", ctlArguments(directory, command), { timeout: 90_000 }, (error, out, err) =>
      resolve(`${out}${err}${error === null ? "" : `exit ${error.code}`}`),
    );
  });
}

export function ctlArguments(directory: string, command: string): string[] {
  return [
    "-c",
    join(import.meta.dirname, "../testdata/supervisorctl.conf"),
    "-s",
    `unix://${directory}/rpc.sock`,
    ...command.split(" "),
  ];
}

/** Repeats a command until its output matches. */
export async function eventually(directory: string, command: string, pattern: RegExp): Promise<string> {
  let output = "";
  const ask = async () => (pattern.test((output = await supervisorctl(directory, command))) ? output : undefined);
  return until(command, ask, 60_000).catch((cause: unknown) => {
    throw new Error(`"${command}" never matched ${pattern}:\n${output}`, { cause });
  });
}

/** A node that runs processes and serves the face on `rpc.sock` in `directory`. */
export function supervisorNode(directory: string, flags: readonly string[], settings = "") {
  const data = join(directory, "data");
  const daemon = new Daemon(
    data,
    ...flags,
    "--processes",
    "own-user",
    "--face",
    `supervisor?socket=${directory}/rpc.sock${settings}`,
  );
  const powerOff = async () => {
    daemon.signal("SIGKILL");
    await daemon.ended();
    await (await processRuntime({ directory: processDirectory(data), address: "127.0.0.1" })).kill();
  };
  onTestFinished(powerOff);
  return {
    directory,
    daemon,
    powerOff,
    serving: () => daemon.until(({ faces }) => faces[0]?.state === "serving", 90_000),
  };
}

/** An event listener that writes the name and payload of each event to standard error. */
export const listenerScript = `while echo READY && read -r header; do
  name=\${header#*eventname:}
  echo "\${name%% *} $(head -c "\${header##*len:}")" >&2
  printf 'RESULT 2\\nOK'
done
`;
