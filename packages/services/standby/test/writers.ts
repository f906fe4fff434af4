/** Programs that write to a volume, and count the errors that they get. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { hash } from "node:crypto";
import { onTestFinished } from "vitest";

const recordBytes = 16_384;

/** Prints the number of each record that it has synced, or the code of the error. */
const records = `const file = fs.openSync("records", "w");
  for (let number = 0; ; number += 1) {
    const record = Buffer.alloc(${recordBytes}, crypto.hash("sha256", String(number)));
    try {
      if (fs.writeSync(file, record, 0, record.length, number * record.length) < record.length) throw { code: "ENOSPC" };
      fs.fdatasyncSync(file);
      fs.writeSync(1, number + "\\n");
    } catch ({ code }) {
      fs.writeSync(1, code + "\\n");
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }`;

/** For each line of its input, writes so many MiB as fast as it can, syncs and deletes them. */
const bursts = `const block = Buffer.alloc(2 ** 20, 1);
  fs.writeSync(1, "ready\\n");
  readline.createInterface({ input: process.stdin }).on("line", (mebibytes) => {
    let outcome = "written";
    try {
      const file = fs.openSync("burst", "w");
      try {
        for (let count = 0; count < mebibytes; count += 1) fs.writeSync(file, block);
      } finally {
        try { fs.fsyncSync(file); } finally { fs.closeSync(file); fs.unlinkSync("burst"); }
      }
    } catch ({ code }) {
      outcome = code;
    }
    fs.writeSync(1, outcome + "\\n");
  });`;

function start(cwd: string, script: string) {
  const child = spawn(process.execPath, ["--eval", script], { cwd, stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  const stop = async () => {
    child.kill("SIGKILL");
    await closed;
  };
  onTestFinished(stop);
  return { child, stop, lines: createInterface({ input: child.stdout }) };
}

/** Syncs a record every 10 ms. */
export async function recordWriter(directory: string) {
  const { lines, stop } = start(directory, records);
  const acknowledged: number[] = [];
  const errors: string[] = [];
  lines.on("line", (line) => (/^\d/.test(line) ? acknowledged.push(Number(line)) : errors.push(line)));
  await once(lines, "line");
  const lost = () => {
    const file = readFileSync(join(directory, "records"));
    const isWhole = (number: number) =>
      Buffer.alloc(recordBytes, hash("sha256", String(number))).equals(
        file.subarray(number * recordBytes, (number + 1) * recordBytes),
      );
    return acknowledged.filter((number) => !isWhole(number));
  };
  return { acknowledged, errors, lost, stop };
}

/** A burst resolves with `written`, or the code of its error. */
export async function burstWriter(directory: string) {
  const { child, lines, stop } = start(directory, bursts);
  await once(lines, "line");
  const burst = async (mebibytes: number) => {
    child.stdin.write(`${mebibytes}\n`);
    return ((await once(lines, "line")) as [string])[0];
  };
  return { burst, stop };
}
