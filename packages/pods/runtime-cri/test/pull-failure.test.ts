import { expect, test } from "vitest";
import { parseImage } from "../src/core/image-reference.ts";
import { pullFailure } from "../src/core/pull-failure.ts";

const image = "registry.example/forbidden-planet:1";
const request = 'failed to do request: Head "https://registry.example/v2/forbidden-planet/manifests/1"';

test.for([
  [`${image}: not found`, "registry.example has no such image or tag"],
  ["pull access denied, repository does not exist", "registry.example denies access, or has no such image"],
  [`${request}: dial tcp 192.0.2.1:443: connect: no route to host`, "registry.example cannot be reached"],
  [`${request}: read tcp 192.0.2.1:443: i/o timeout`, "registry.example cannot be reached"],
  [`${request}: http: server gave HTTP response to HTTPS client`, "registry.example does not speak HTTPS"],
  ["unexpected status: 429 Too Many Requests", "registry.example limits the rate of pulls"],
  ["unexpected status: 503 Service Unavailable", "registry.example is out of service"],
  ["no match for platform in manifest: not found", "the image is not built for this machine's architecture"],
])("a pull that ends in %j begins with %j", ([end, cause]) => {
  const detail = `failed to resolve reference "${image}": ${end}`;
  expect(pullFailure(image, parseImage(image)!, detail, true)).toBe(
    `${cause}: failed to pull image "${image}": ${detail}`,
  );
});
