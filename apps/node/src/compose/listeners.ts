/** Whether anything listens at a project's published ports. */
import { once } from "node:events";
import { connect } from "node:net";
import type { PublishedPort } from "@revoada/compose";
import { ignore } from "@revoada/fabric/unstable/failures";
import type { ProjectApi } from "./project-api.ts";

const connectMs = 2_000;

async function accepts(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(connectMs) });
  try {
    return await once(socket, "connect").then(() => true, ignore("a refusal is the answer", false));
  } finally {
    socket.destroy();
  }
}

/** The services that accept a connection at none of their published TCP ports within `timeoutMs`. Many apps publish a port that they do not use. */
export async function silentServices(
  api: Pick<ProjectApi, "poll">,
  address: string,
  ports: readonly PublishedPort[],
  timeoutMs: number,
): Promise<readonly string[]> {
  const silent = Map.groupBy(
    ports.filter(({ protocol }) => protocol === "TCP"),
    ({ service }) => service,
  );
  await api.poll(timeoutMs, async () => {
    await Promise.all(
      Array.from(silent, async ([service, own]) => {
        const answers = await Promise.all(own.map(({ published }) => accepts(address, published)));
        if (answers.includes(true)) silent.delete(service);
      }),
    );
    return silent.size === 0;
  });
  return [...silent.keys()];
}
