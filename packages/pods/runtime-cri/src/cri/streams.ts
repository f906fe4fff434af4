import { type AgentFrame, type AgentStream, PodRuntimeError } from "@revoada/fabric";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import { SpdyClient, type SpdyStream } from "./spdy.ts";

const maxStatusLength = 16 * 1024;

interface CommandStatus {
  readonly status?: string;
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly reason: string; readonly message: string }[] };
}

function exitOf(text: string): AgentFrame {
  try {
    const { status, message = text, details } = JSON.parse(text) as CommandStatus;
    const code = status === "Success" ? 0 : details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
    return exitFrame(code === undefined ? { error: message } : { code: Number(code) });
  } catch {
    return exitFrame({ error: "lost the connection to the container runtime" });
  }
}

async function readErrorStream(client: SpdyClient, headers: Readonly<Record<string, string>> = {}): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  await client.open({ ...headers, streamtype: "error" }, (bytes) => {
    text = (text + decoder.decode(bytes, { stream: true })).slice(0, maxStatusLength);
  }).ended;
  return text;
}

/** Connects to the URL that `Exec` or `Attach` returned. A terminal has no separate error output. */
export async function commandStream(
  url: string,
  { stdin, tty }: { readonly stdin: boolean; readonly tty: boolean },
  onEnd?: (isAbandoned: boolean) => void,
): Promise<AgentStream> {
  const client = await SpdyClient.connect(url, "v4.channel.k8s.io");
  const queue = new FrameQueue();
  const status = readErrorStream(client);
  const inputs = new Map<AgentFrame["channel"], SpdyStream>();
  if (stdin) inputs.set("stdin", client.open({ streamtype: "stdin" }));
  if (tty) inputs.set("resize", client.open({ streamtype: "resize" }));
  const outputs = (tty ? (["stdout"] as const) : (["stdout", "stderr"] as const)).map(
    (channel) => client.open({ streamtype: channel }, (bytes) => queue.push({ channel, bytes })).ended,
  );
  let isFinished = false;
  const finish = (isAbandoned: boolean): void => {
    if (!isFinished) onEnd?.(isAbandoned);
    isFinished = true;
    client.close();
  };
  void Promise.all([status, ...outputs]).then(([text]) => {
    finish(false);
    void queue.push(exitOf(text));
    queue.end();
  });
  return queuedStream({
    queue,
    send: async ({ channel, bytes }) => inputs.get(channel)?.write(bytes),
    close: async () => finish(true),
  });
}

/** Connects to the URL that `PortForward` returned. The runtime dials from inside the pod, so ports on its loopback work too. */
export async function portStream(url: string, port: number): Promise<AgentStream> {
  const client = await SpdyClient.connect(url, "portforward.k8s.io");
  const queue = new FrameQueue();
  const headers = { port: String(port), requestid: "0" };
  const failure = readErrorStream(client, headers);
  const data = client.open({ ...headers, streamtype: "data" }, (bytes) => queue.push({ channel: "stdout", bytes }));
  void Promise.all([failure, data.ended]).then(([text]) => {
    queue.end(text === "" ? undefined : new PodRuntimeError("RUNTIME_NOT_RUNNING", text));
    client.close();
  });
  return queuedStream({
    queue,
    send: async ({ channel, bytes }) => (channel === "stdin" ? data.write(bytes) : undefined),
    close: async () => client.close(),
  });
}
