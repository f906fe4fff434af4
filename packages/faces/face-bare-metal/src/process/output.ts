import { join } from "node:path";
import type { RunStatus } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { machineClock } from "@revoada/utils";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import type { Channel, ProcessConfig } from "../config/process-config.ts";
import { LogFile } from "../log-file.ts";
import { containerName } from "../objects.ts";
import { LogWriter } from "./log-writer.ts";

/** Where the output of a run begins in each log. */
interface Origin extends Readonly<Record<Channel, number>> {
  readonly startedMs: number;
}

/** Copies the runtime's logs, which are per run and mix both channels, to one file per channel with stable offsets. */
export class ProcessOutput {
  readonly logs: Readonly<Record<Channel, LogFile>>;
  readonly #context: FaceWorkerContext;
  readonly #config: ProcessConfig;
  #writers: Readonly<Record<Channel, LogWriter | undefined>> | undefined;

  constructor(context: FaceWorkerContext, config: ProcessConfig) {
    const open = (channel: Channel): LogFile =>
      new LogFile(join(context.directory, `${channel}.log`), config[channel].maxBytes);
    this.logs = { stdout: open("stdout"), stderr: open("stderr") };
    this.#context = context;
    this.#config = config;
  }

  /** Copies until the run ends, skipping what an earlier daemon has copied. `onStdout` sees the run from its start. */
  async copy(run: RunStatus, onStdout: (bytes: Uint8Array) => void): Promise<void> {
    const { runtime, uid, signal, clock } = this.#context;
    // Counting bytes fails once the runtime has dropped the beginning. Continue with new output then.
    const position = { ...(run.hasLostLogs ? this.#ends() : this.#originOf(run)) };
    const options = { follow: true, ...(run.hasLostLogs ? { sinceMs: machineClock(clock).wallMs() } : {}) };
    const writers = (this.#writers ??= { stdout: this.#writerOf("stdout"), stderr: this.#writerOf("stderr") });
    if (run.state === "running") await Promise.all([writers.stdout?.open(), writers.stderr?.open()]);
    for await (const { channel, bytes } of runtime.logs(uid, containerName, options, signal)) {
      if (channel !== "stdout" && channel !== "stderr") continue;
      if (channel === "stdout") onStdout(bytes);
      const fresh = bytes.subarray(Math.max(0, this.logs[channel].totalBytes - position[channel]));
      position[channel] += bytes.length;
      const { isKept, emitsEvents } = this.#config[channel];
      if (fresh.length > 0 && (isKept || emitsEvents)) await this.logs[channel].append(fresh);
      if (fresh.length > 0) await writers[channel]?.write(fresh);
    }
  }

  /** Ends the writing of log files after a run. The next daemon continues that of a running process. */
  async finish(): Promise<void> {
    const writers = this.#writers;
    this.#writers = undefined;
    if (!this.#context.signal.aborted) await Promise.all([writers?.stdout?.close(), writers?.stderr?.close()]);
  }

  #writerOf(channel: Channel): LogWriter | undefined {
    return LogWriter.of(this.#context, this.#config, channel);
  }

  #originOf({ startedMs }: RunStatus): Origin {
    const path = join(this.#context.directory, "origin.json");
    const saved = readJsonFile<Origin>(path);
    if (saved?.startedMs === startedMs) return saved;
    const origin = { startedMs, ...this.#ends() };
    replaceFile(path, JSON.stringify(origin), 0o600);
    return origin;
  }

  #ends(): Record<Channel, number> {
    return { stdout: this.logs.stdout.totalBytes, stderr: this.logs.stderr.totalBytes };
  }
}
