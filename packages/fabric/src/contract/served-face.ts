/**
 * What every `ServedFace` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of servedFaceContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { ignore } from "../failures/handlers.ts";
import type { FaceEndpoint, ServedFace, ServedFaceContext, StartedFace } from "../seams/served-face.ts";
import { check, type ContractCase, contractCases, type ContractTime, equal } from "./case.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";

/** A face that has not been started, and how to send it a request. */
export interface ServedFaceFixture extends AsyncDisposable {
  readonly time: ContractTime;
  readonly context: ServedFaceContext;
  /** Makes a face that listens on `endpoint`, or on any free one. */
  create(endpoint?: FaceEndpoint): ServedFace;
  /** The result of an unauthenticated request for objects. `silent`: the face does not listen. */
  askAnonymously(endpoint: FaceEndpoint): Promise<"answered" | "refused" | "silent">;
}

async function start(fixture: ServedFaceFixture, endpoint?: FaceEndpoint): Promise<StartedFace> {
  return fixture.time.run(fixture.create(endpoint).start(fixture.context));
}

function first({ endpoints }: StartedFace): FaceEndpoint {
  const [endpoint] = endpoints;
  check(endpoint !== undefined, "a started face has no endpoint");
  return endpoint;
}

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function servedFaceContract(create: () => Promise<ServedFaceFixture>): readonly ContractCase[] {
  return contractCases(create, {
    "the manifest names the face and its API": async (fixture) => {
      const { manifest } = fixture.create();
      check(/^[a-z0-9.-]{1,63}$/.test(manifest.name), `${JSON.stringify(manifest.name)} is no name of a face`);
      check(manifest.api !== "", "the manifest names no API");
    },

    "a started face listens on loopback by default": async (fixture) => {
      await using face = await start(fixture);
      for (const endpoint of face.endpoints) {
        if (endpoint.type !== "tcp") continue;
        const { hostname, port } = new URL(endpoint.url);
        check(["127.0.0.1", "localhost", "[::1]"].includes(hostname), `${endpoint.url} is not on loopback`);
        check(port !== "0", `${endpoint.url} does not tell the real port`);
      }
      check(face.endpoints.length > 0, "a started face has no endpoint");
    },

    "a request that proves nothing of its sender is refused": async (fixture) => {
      await using face = await start(fixture);
      for (const endpoint of face.endpoints)
        equal(await fixture.time.run(fixture.askAnonymously(endpoint)), "refused", "an anonymous request");
    },

    "a face whose endpoint is in use does not start, and the other one keeps running": async (fixture) => {
      await using face = await start(fixture);
      const endpoint = first(face);
      const second = await start(fixture, endpoint).then(
        () => "started",
        ignore("the outcome is checked below", "refused"),
      );
      equal(second, "refused", "a second face on the endpoint");
      equal(await fixture.time.run(fixture.askAnonymously(endpoint)), "refused", "a request to the first face");
    },

    "a face that was disposed of listens no more and can be started again": async (fixture) => {
      const face = await start(fixture);
      const endpoint = first(face);
      await fixture.time.run(Promise.resolve(face[Symbol.asyncDispose]()));
      equal(await fixture.time.run(fixture.askAnonymously(endpoint)), "silent", "a request after the end");
      await using again = await start(fixture, endpoint);
      equal(await fixture.time.run(fixture.askAnonymously(first(again))), "refused", "a request to the new face");
    },
  });
}
