import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { readBody } from "../../src/http/body.ts";

test.each([[[]], [["one"]], [["one", "two", "three"]]])(
  "a body that has arrived as %j is read whole",
  async (chunks) => {
    const request = new IncomingMessage(new Socket());
    for (const chunk of [...chunks, null]) request.push(chunk);
    request.complete = true;
    expect(String(await readBody(request, 100, new AbortController().signal))).toBe(chunks.join(""));
  },
);
