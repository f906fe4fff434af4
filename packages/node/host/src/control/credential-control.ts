import { dayMs, keyKinds } from "@revoada/access/internal";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import type { NodeServices } from "../node-services.ts";
import * as methods from "./methods.ts";

/** The command line of 0.6.0 fails on a report without this list, which named the nodes of releases before it. */
async function withOutdatedNodes<Report extends object>(report: Promise<Report> | Report): Promise<Report> {
  return { ...(await report), outdatedNodes: [] };
}

/** Registers the control methods of `revoada credential`. */
export function registerCredentialControl(commands: CommandRegistry, services: NodeServices): void {
  commands.answer(methods.credentialStatus, () => withOutdatedNodes(services.access.credentials.status()));
  commands.answer(methods.listCredentials, async () => ({ credentials: await services.access.credentials.list() }));
  commands.answer(methods.retireSigningKeys, () => withOutdatedNodes(services.access.credentials.retire()));
  commands.answer(methods.certificateAuthority, async () => {
    await services.access.credentials.status();
    return { certificate: await services.access.certificateAuthority() };
  });
  commands.answer(methods.removalWarning, async (prefix) => {
    const { nodes, access } = services;
    const members = [...nodes.formation().nodes.keys()];
    const node = prefix === undefined ? nodes.membership().self : members.find((id) => id.startsWith(prefix));
    return node === undefined ? null : ((await access.removalWarning(node)) ?? null);
  });
  commands.answer(methods.createCredential, async ({ user, groups = [], audiences = [], ttlMs = 30 * dayMs }) => {
    const claims = { sub: user, groups, ...(audiences.length === 0 ? {} : { aud: audiences }) };
    const issued = await services.access.issueToken(claims, { ttlMs });
    return { ...issued, id: (await services.access.verifyToken(issued.token))?.["jti"] };
  });
  commands.answer(methods.signCertificate, async ({ request, user, groups = [], ttlMs = 365 * dayMs }) => {
    const certificate = await services.access.signClient(request, { name: user, groups }, { ttlMs });
    return { certificate, authority: await services.access.certificateAuthority() };
  });
  commands.answer(methods.revokeCredentials, ({ by: _by, ...order }) =>
    withOutdatedNodes(services.access.credentials.revoke(order)),
  );
  commands.answer(methods.rotateSigningKeys, ({ key, overlapMs }) => {
    const kinds = key === undefined ? keyKinds : [key];
    return withOutdatedNodes(
      services.access.credentials.rotate({ kinds, overlapMs }, () => services.encryption.addKeys()),
    );
  });
}
