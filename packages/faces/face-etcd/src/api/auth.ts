import type { Reply } from "../core/messages.ts";
import { errors } from "../core/status.ts";
import type { Authenticator } from "../server/authenticator.ts";
import type { Store } from "../store/store.ts";
import type { Call, Method } from "./method.ts";

/** The part of the Auth service that clients need to log in. Without an authenticator, access is open. */
export function authMethods(store: Store, authenticator: Authenticator | undefined): readonly Method[] {
  /** The password is a token of the cluster. The client gets it back, so every node accepts it until it is revoked. */
  const authenticate = async (
    { name, password }: Readonly<Record<"name" | "password", string>>,
    call: Call,
  ): Promise<Reply> => {
    if (authenticator === undefined) throw errors.authDisabled;
    const token = password.trim();
    const caller = await authenticator.ofToken(token);
    if (caller?.name !== name) throw errors.wrongPassword;
    call.caller = caller;
    return { header: await store.currentHeader(), token };
  };
  return [
    {
      name: "etcdserverpb.Auth/Authenticate",
      paths: ["auth/authenticate"],
      types: ["Authenticate", "AuthenticateReply"],
      access: "public",
      unary: authenticate,
    },
    {
      name: "etcdserverpb.Auth/AuthStatus",
      paths: ["auth/status"],
      types: ["Empty", "AuthStatusReply"],
      unary: async () => ({ header: await store.currentHeader(), enabled: authenticator !== undefined }),
    },
  ];
}
