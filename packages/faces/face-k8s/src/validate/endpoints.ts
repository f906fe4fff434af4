import { isIP } from "node:net";
import { duplicate, invalid, required } from "../api/field-error.ts";
import { checkLabelName, checkSubdomainName } from "../api/names.ts";
import { at, type KubeObject, listAt, textAt } from "../api/object.ts";
import { absentOrOneOf, type FieldErrors, oneOf, optionalName, validAddress, validPort } from "./checks.ts";
import { protocols } from "./ports.ts";

export function endpointSliceErrors(slice: KubeObject): FieldErrors {
  const names = new Set<string>();
  const ports = listAt(slice, "ports").flatMap((port, index) => {
    const path = `ports[${index}]`;
    const name = textAt(port, "name");
    const isTwice = names.has(name);
    names.add(name);
    return [
      ...optionalName(`${path}.name`, name, checkLabelName),
      ...(isTwice ? [duplicate(`${path}.name`, name)] : []),
      ...oneOf(`${path}.protocol`, at(port, "protocol"), protocols),
    ];
  });
  const hasIps = textAt(slice, "addressType").startsWith("IPv");
  const endpoints = listAt(slice, "endpoints").flatMap((endpoint, index) => {
    const path = `endpoints[${index}]`;
    const addresses = listAt(endpoint, "addresses");
    return [
      ...(addresses.length === 0 ? [required(`${path}.addresses`, "must contain at least 1 address")] : []),
      ...(hasIps ? addresses.flatMap((address, place) => validAddress(`${path}.addresses[${place}]`, address)) : []),
      ...optionalName(`${path}.hostname`, textAt(endpoint, "hostname"), checkLabelName),
      ...optionalName(`${path}.nodeName`, textAt(endpoint, "nodeName"), checkSubdomainName),
    ];
  });
  return [...oneOf("addressType", at(slice, "addressType"), ["FQDN", "IPv4", "IPv6"]), ...endpoints, ...ports];
}

/** Finds the addresses of the other IP family than the slice's. */
export function addressTypeErrors(slice: KubeObject): FieldErrors {
  const type = textAt(slice, "addressType");
  const otherFamily = type === "IPv4" ? 6 : 4;
  if (!type.startsWith("IPv")) return [];
  return listAt(slice, "endpoints").flatMap((endpoint, index) =>
    listAt(endpoint, "addresses").flatMap((address, place) =>
      isIP(String(address)) === otherFamily
        ? [invalid(`endpoints[${index}].addresses[${place}]`, address, `must be an ${type} address`)]
        : [],
    ),
  );
}

export function endpointsErrors(endpoints: KubeObject): FieldErrors {
  return listAt(endpoints, "subsets").flatMap((subset, index) => {
    const path = `subsets[${index}]`;
    const addresses = ["addresses", "notReadyAddresses"].flatMap((field) =>
      listAt(subset, field).map((address, place) =>
        validAddress(`${path}.${field}[${place}].ip`, textAt(address, "ip")),
      ),
    );
    const ports = listAt(subset, "ports").flatMap((port, place) => [
      ...optionalName(`${path}.ports[${place}].name`, textAt(port, "name"), checkLabelName),
      ...validPort(`${path}.ports[${place}].port`, at(port, "port") ?? 0),
      ...absentOrOneOf(`${path}.ports[${place}].protocol`, at(port, "protocol"), protocols),
    ]);
    const missing = addresses.length === 0 ? [required(path, "must specify `addresses` or `notReadyAddresses`")] : [];
    return [...missing, ...addresses.flat(), ...ports];
  });
}
