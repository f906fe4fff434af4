import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { expect } from "vitest";
import { Daemon } from "./daemons.ts";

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
export function outputMatching(directory: string, command: string, pattern: RegExp): Promise<string> {
  return eventually(async () => {
    const output = await supervisorctl(directory, command);
    expect(output, command).toMatch(pattern);
    return output;
  });
}

/** A node that runs processes and serves the face on `rpc.sock` in `directory`. */
export function supervisorNode(directory: string, flags: readonly string[], settings = "") {
  const face = `supervisor?socket=${directory}/rpc.sock${settings}`;
  return { directory, node: new Daemon(join(directory, "data"), ...flags, "--processes", "own-user", "--face", face) };
}

/** An event listener that writes the name and payload of each event to standard error. */
export const listenerScript = `while echo READY && read -r header; do
  name=\${header#*eventname:}
  echo "\${name%% *} $(head -c "\${header##*len:}")" >&2
  printf 'RESULT 2\\nOK'
done
`;
