import type { Readable } from "node:stream";
import type { Clock } from "@revoada/fabric";
import { download } from "@revoada/fabric/node";
import { ignore, waitAtMost } from "@revoada/utils";
import { loginOf } from "../target.ts";
import type { HttpRequest } from "./formats.ts";
import { failureOf } from "./replies.ts";

const maxBodyBytes = 32_768;
/** The status counts without the body, or a server that never ends its reply would get each message again and again. */
const bodyWaitMs = 3_000;

async function beginningOf(body: Readable): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    if (bytes.length >= maxBodyBytes) break;
  }
  return bytes.toString();
}

/** The signal closes the connection. */
export async function sendHttp(request: HttpRequest, clock: Clock, signal: AbortSignal): Promise<void> {
  const { url, json } = request;
  const login = loginOf(url);
  const headers = {
    ...request.headers,
    ...(login && { authorization: `Basic ${Buffer.from(`${login.user}:${login.pass}`).toString("base64")}` }),
    ...(json && { "content-type": "application/json" }),
  };
  const content = json && ({ method: "POST", body: JSON.stringify(json) } as const);
  const reply = await download(url, { ...content, headers, signal });
  const reading = beginningOf(reply.body).catch(ignore("the status counts without the body"));
  const body = (await waitAtMost(bodyWaitMs, reading, { clock, signal })) ?? "";
  reply.body.destroy();
  const failure = failureOf(request, { ...reply, body }, clock.wallMs());
  if (failure !== undefined) throw failure;
}
