import { readFileSync } from "node:fs";
import { Etcd3 } from "etcd3";
import type { ClientFiles } from "./client.ts";

/** npm's `etcd3`, set to send each call once. By default, it repeats writes whose outcome is unknown. */
export function libraryClient(endpoint: string, timeoutMs: number, tls?: ClientFiles): Etcd3 & Disposable {
  // The library calls no other method of a policy.
  const once = { execute: async (call: () => unknown) => call() } as never;
  const client = new Etcd3({
    hosts: endpoint,
    faultHandling: { global: once, host: () => once },
    defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + timeoutMs }),
    grpcOptions: {
      "grpc.enable_http_proxy": 0,
      "grpc.initial_reconnect_backoff_ms": 100,
      "grpc.max_reconnect_backoff_ms": 100,
      // It would send an IP address as the server's name, which TLS forbids.
      ...(tls !== undefined && { "grpc.ssl_target_name_override": "localhost" }),
    },
    ...(tls !== undefined && {
      credentials: {
        rootCertificate: readFileSync(tls.ca),
        certChain: readFileSync(tls.cert),
        privateKey: readFileSync(tls.key),
      },
    }),
  });
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}
