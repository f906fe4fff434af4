import type { AgentStream } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { badRequest } from "../api/status.ts";
import type { Channels } from "./channels.ts";

/** The WebSocket protocols in which the query names the ports. Each port has a data channel and an error channel, for one connection. */
export const portChannelProtocols: readonly string[] = ["", "v4.channel.k8s.io", "v4.base64.channel.k8s.io"];

const maxPorts = 32;

/** The ports of the query. Throws a 400 unless there are some, and all are valid. */
export function portsOf(query: URLSearchParams): readonly number[] {
  const texts = query.getAll("ports").flatMap((text) => text.split(","));
  if (texts.length === 0 || texts.length > maxPorts)
    throw badRequest(`the query parameter "ports" must name 1 to ${maxPorts} ports`);
  const wrong = texts.find((text) => !/^[1-9]\d{0,4}$/.test(text) || Number(text) > 65_535);
  if (wrong !== undefined) throw badRequest(`unable to parse ${JSON.stringify(wrong)} as a port`);
  return texts.map(Number);
}

/** Forwards one connection to each port, until all have ended. */
export async function forwardPorts(
  channels: Channels,
  ports: readonly number[],
  connect: (port: number) => Promise<AgentStream>,
): Promise<void> {
  const remotes = ports.map(connect);
  const input = async (): Promise<void> => {
    for await (const { channel, bytes } of channels.receive()) {
      if (bytes.length === 0) continue;
      await remotes[channel / 2]
        ?.then((remote) => remote.send({ channel: "stdin", bytes }))
        .catch(ignore("the receiving side reports a broken stream"));
    }
  };
  const output = async (connecting: Promise<AgentStream>, index: number): Promise<void> => {
    const data = 2 * index;
    const errors = 2 * index + 1;
    const port = Buffer.alloc(2);
    port.writeUInt16LE(ports[index] as number);
    const announced = Promise.allSettled([channels.send(data, port), channels.send(errors, port)]);
    try {
      await using remote = await connecting;
      await announced;
      for await (const { channel, bytes } of remote.receive())
        if (channel === "stdout") await channels.send(data, bytes);
    } catch (error) {
      await channels.send(errors, Buffer.from(messageOf(error))).catch(ignore("the client has gone"));
    }
  };
  void input();
  await Promise.all(remotes.map(output));
  channels.close();
}
