import type { Service } from "./services.ts";

function variableName(name: string): string {
  return name.toUpperCase().replaceAll("-", "_");
}

function variablesOf({ name, clusterIp, ports }: Service): readonly (readonly [string, string])[] {
  const [first] = ports;
  if (clusterIp === undefined || first === undefined) return [];
  const values: Record<string, string | number> = {
    SERVICE_HOST: clusterIp,
    SERVICE_PORT: first.port,
    PORT: `${first.protocol}://${clusterIp}:${first.port}`,
  };
  for (const { name: portName, protocol, port } of ports) {
    const link = `PORT_${port}_${protocol}`;
    if (portName !== "") values[`SERVICE_PORT_${portName}`] = port;
    values[link] = `${protocol}://${clusterIp}:${port}`;
    values[`${link}_PROTO`] = protocol;
    values[`${link}_PORT`] = port;
    values[`${link}_ADDR`] = clusterIp;
  }
  return Object.entries(values).map(([suffix, value]) => [variableName(`${name}_${suffix}`), String(value)]);
}

/** The variables that kubelet sets for the API's Service and for the Services of `namespace`, such as `REDIS_SERVICE_HOST`. */
export function serviceEnvironment(
  services: readonly Service[],
  namespace: string | undefined,
): Record<string, string> {
  const api = services.filter((service) => service.namespace === "default" && service.name === "kubernetes");
  return Object.fromEntries([...api, ...services.filter((one) => one.namespace === namespace)].flatMap(variablesOf));
}
