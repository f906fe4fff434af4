import type { Registration } from "./messages.ts";

export const apiVersion = "v1beta1";

const resourceName = /^(?=[^/]{1,244}\/)[a-z\d]([a-z\d.-]*[a-z\d])?\/[A-Za-z\d]([\w.-]{0,61}[A-Za-z\d])?$/;

/** Why a plugin cannot register; undefined if it can. */
export function registrationFault({ version, endpoint, resourceName: name }: Registration): string | undefined {
  if (version !== apiVersion) return `the API version "${version}" is not supported: use ${apiVersion}`;
  if (!resourceName.test(name) || name.includes("kubernetes.io/") || name.startsWith("requests."))
    return `"${name}" is not the name of an extended resource, such as example.org/gpu`;
  const staysInDirectory = endpoint !== "" && !endpoint.split("/").includes("..");
  return staysInDirectory ? undefined : `the endpoint "${endpoint}" is not a socket in the directory device-plugins`;
}
