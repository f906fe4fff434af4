// The baseline: an HTTP server that leaves blocking queries open and does nothing else.
import { createServer } from "node:http";

const server = createServer(({ url = "" }, response) => {
  if (!url.includes("index=")) response.end();
});
server.listen(0, "127.0.0.1", () => process.send?.(server.address() ?? {}));
process.on("disconnect", () => process.exit());
