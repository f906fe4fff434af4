import { ignore, messageOf } from "@revoada/utils";
import type { FaceWorkerContext, ProgramSpec } from "@revoada/workload/internal/controller";
import { type Channel, hostPlaceholder, type ProcessConfig } from "../config/process-config.ts";
import { attachInput, type ProgramInput } from "./input.ts";

/** Appends its input to a file and rotates it as supervisord does. `dd` passes each read on at once, and returns before the file can be much too large. */
const script = `
file=$1 max=$2 backups=$3
if [ -e "$file" ] && [ ! -f "$file" ]; then echo "it is not a regular file"; exit 1; fi
while true >>"$file"; do
  reads=256
  if [ "$max" -gt 0 ]; then
    size=$(wc -c <"$file") || exit
    if [ $((size)) -ge "$max" ]; then
      n=$backups
      while [ "$n" -gt 1 ]; do
        if [ -e "$file.$((n - 1))" ]; then mv -f "$file.$((n - 1))" "$file.$n" || exit; fi
        n=$((n - 1))
      done
      if [ "$n" = 1 ]; then mv -f "$file" "$file.1" || exit; else true >"$file" || exit; fi
      continue
    fi
    room=$(((max - size) / 65536 + 1))
    if [ "$room" -lt "$reads" ]; then reads=$room; fi
  fi
  report=$(dd bs=65536 count="$reads" 2>&1 >>"$file") || { echo "$report"; exit 1; }
  case $report in "0+0 "*) exit 0 ;; esac
done
`;
const maxComplaintLength = 500;

/**
 * Writes one run's output to `stdout_logfile` or `stderr_logfile`. A second program does that as the process's user, since the daemon could write to
 * any file. A failure gives an event, and ends the writing for this run.
 */
export class LogWriter {
  readonly #context: FaceWorkerContext;
  readonly #spec: ProgramSpec;
  readonly #path: string;
  #input: Promise<ProgramInput | undefined> | undefined;
  #ended: Promise<void> = Promise.resolve();
  #hasFailed = false;

  private constructor(context: FaceWorkerContext, spec: ProgramSpec, path: string) {
    this.#context = context;
    this.#spec = spec;
    this.#path = path;
  }

  /** Undefined if the channel has no file. */
  static of(context: FaceWorkerContext, config: ProcessConfig, channel: Channel): LogWriter | undefined {
    const { directory, user, umask } = config;
    const { file } = config[channel];
    if (file === undefined) return undefined;
    const onNode = (text: string): string => text.replaceAll(hostPlaceholder, context.nodeName);
    const path = onNode(file.path.startsWith("/") ? file.path : `./${file.path}`);
    const spec = {
      name: `${channel}-logfile`,
      command: ["/bin/sh", "-c", script, "logfile", path, String(file.maxBytes), String(file.backups)],
      environment: { PATH: "/usr/bin:/bin", LC_ALL: "C" },
      ...(directory === undefined ? {} : { workingDirectory: onNode(directory) }),
      stdin: true,
      process: { ...(user === undefined ? {} : { user }), ...(umask === undefined ? {} : { umask }) },
    };
    return new LogWriter(context, spec, path);
  }

  /** Creates the file, or takes over the writer of an earlier daemon. */
  open(): Promise<ProgramInput | undefined> {
    return (this.#input ??= this.#start());
  }

  async write(bytes: Uint8Array): Promise<void> {
    const input = await this.open();
    if (this.#hasFailed) return;
    await input?.send({ channel: "stdin", bytes }).catch(() => (this.#hasFailed = true));
  }

  /** Resolves once everything is in the file. */
  async close(): Promise<void> {
    if (this.#input === undefined && !this.#isRunning()) return;
    await this.write(new Uint8Array());
    const input = await this.#input;
    if (input !== undefined && !this.#hasFailed) await this.#ended;
    await input?.[Symbol.asyncDispose]();
  }

  #isRunning(): boolean {
    return this.#context.runs().get(this.#spec.name)?.state === "running";
  }

  async #start(): Promise<ProgramInput | undefined> {
    const attach = () => attachInput(this.#context, this.#spec.name).catch(ignore("the writer has exited"));
    try {
      const input =
        (this.#isRunning() ? await attach() : undefined) ?? (await this.#context.start(this.#spec).then(attach));
      // A writer that has exited already gives the reason in its output.
      this.#ended = this.#watch().catch(ignore("the writer has exited"));
      return input;
    } catch (error) {
      this.#complain(messageOf(error));
      return undefined;
    }
  }

  async #watch(): Promise<void> {
    const { runtime, uid, signal } = this.#context;
    const decoder = new TextDecoder();
    let complaint = "";
    for await (const { bytes } of runtime.logs(uid, this.#spec.name, { follow: true }, signal))
      complaint = (complaint + decoder.decode(bytes, { stream: true })).slice(0, maxComplaintLength);
    if (complaint !== "") this.#complain(complaint.trim());
  }

  #complain(reason: string): void {
    if (this.#context.signal.aborted) return;
    this.#context.event("Warning", "LogFileFailed", `cannot write ${this.#path}: ${reason}`);
  }
}
