import { once } from "node:events";
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { maxAnonymousConnections, maxAnonymousRequests } from "../src/core/limits.ts";
import { everything, startFace } from "./support/face.ts";

test.for([
  ["idle connections", maxAnonymousConnections + 1, 0],
  ["unread answers", maxAnonymousRequests / 128 + 1, 128],
] as const)(
  "too many %s without a credential end the oldest connection, and no user's",
  async ([, connections, requests]) => {
    const { url, call, stream, issue } = await startFace({ auth: true });
    const user = issue(["etcd:readwrite"]);
    const watch = stream("watch", { create_request: everything }, user);
    await watch.next();
    const closed: Promise<number>[] = [];
    for (let index = 0; index < connections; index++) {
      const session = connect(url, { settings: { initialWindowSize: 0 } }).on("error", () => undefined);
      onTestFinished(() => session.destroy());
      closed.push(new Promise((resolve) => session.on("close", () => resolve(index))));
      await once(session, "localSettings");
      const ask = () =>
        once(
          session.request({ ":path": "/version" }).on("error", () => undefined),
          "response",
        );
      await Promise.all(Array.from({ length: requests }, ask));
    }
    expect(await Promise.race(closed)).toBe(0);
    await call("kv/put", { key: "a" }, user);
    expect((await watch.next()).events).toHaveLength(1);
  },
);
