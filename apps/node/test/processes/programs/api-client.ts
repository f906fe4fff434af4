// A controller that uses its mounted credentials as client-go does: it reads the authority once, and the token again and again.
// It writes through each API server in turn, over a new connection, and prints one line of JSON for each request.
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { setTimeout } from "node:timers/promises";

const read = (name: string) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${name}`, "utf8");
const ca = read("ca.crt");

function patch(server: string, token: string, round: number): Promise<unknown> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/merge-patch+json" };
  const url = `${server}/api/v1/namespaces/default/configmaps/progress`;
  return new Promise((resolve) => {
    request(url, { method: "PATCH", headers, ca, agent: false }, (response) => resolve(response.resume().statusCode))
      .on("error", (error) => resolve(error.message))
      .end(JSON.stringify({ data: { round: String(round) } }));
  });
}

for (let round = 0; ; round++) {
  for (const server of process.argv.slice(2)) {
    const token = read("token");
    const keyId = JSON.parse(Buffer.from(token.split(".")[0]!, "base64url").toString()).kid;
    const authorities = read("ca.crt").split("BEGIN").length - 1;
    console.log(JSON.stringify({ status: await patch(server, token, round), keyId, authorities }));
    await setTimeout(30);
  }
}
