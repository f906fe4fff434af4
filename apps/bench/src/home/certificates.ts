/** The owner's own authority and certificates, as scripts for the workstation. */
import { type HomeApp, hostOf, namespaceOf } from "./home-app.ts";

const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

/** Writes `ca.pem` and `ca.key`. */
export const authorityScript: string = `openssl req -x509 ${newKey} -subj /CN=home -keyout ca.key -out ca.pem`;

/** Stores an app's certificate in its Secret. With negative `days`, it has expired. */
export function certificateScript(app: HomeApp, days: number): string {
  const { name } = app;
  return `openssl req -new ${newKey} -subj /CN=${name} -addext subjectAltName=DNS:${hostOf(name)} -keyout ${name}.key |
        openssl x509 -req -CA ca.pem -CAkey ca.key -copy_extensions copy -days ${days} -out ${name}.pem
      kubectl -n ${namespaceOf(app)} create secret tls ${name}-tls --cert ${name}.pem --key ${name}.key --dry-run=client -o yaml |
        kubectl apply --validate=false -f -`;
}
