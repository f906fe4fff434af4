import type * as http from "node:http";

/** An `import` of `node:http` reads its `WebSocket` getter, which loads undici and keeps it in memory. */
export const nodeHttp: typeof http = process.getBuiltinModule("node:http");
