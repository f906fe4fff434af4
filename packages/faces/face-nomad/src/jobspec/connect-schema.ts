/** The `connect` block. It is parsed so that registration can refuse it by name. */
import { log, resources, volumeMount, workloadIdentity } from "./common-schema.ts";
import {
  anyMap,
  argument,
  block,
  blocks,
  blocksByLabel,
  bool,
  duration,
  integer,
  label,
  listOf,
  map,
  optional,
  schema,
  string,
  stringMap,
  strings,
  unset,
  type Schema,
} from "./schema.ts";

const gatewayBindAddress = schema({
  Name: label,
  Address: argument("address", string),
  Port: argument("port", integer),
});

const gatewayProxy = schema({
  ConnectTimeout: argument("connect_timeout", optional(duration)),
  EnvoyGatewayBindTaggedAddresses: argument("envoy_gateway_bind_tagged_addresses", bool),
  EnvoyGatewayBindAddresses: blocksByLabel("envoy_gateway_bind_addresses", gatewayBindAddress),
  EnvoyGatewayNoDefaultBind: argument("envoy_gateway_no_default_bind", bool),
  EnvoyDNSDiscoveryType: argument("envoy_dns_discovery_type", string),
  Config: map("config", anyMap),
});

const gatewaySds = schema({
  ClusterName: argument("cluster_name", string),
  CertResource: argument("cert_resource", string),
});

const gatewayTls = schema({
  Enabled: argument("enabled", bool),
  TLSMinVersion: argument("tls_min_version", string),
  TLSMaxVersion: argument("tls_max_version", string),
  CipherSuites: argument("cipher_suites", strings),
  SDS: block("sds", gatewaySds),
});

const headerModifiers = schema({
  Add: map("add", stringMap),
  Set: map("set", stringMap),
  Remove: argument("remove", strings),
});

const ingressService = schema({
  Name: argument("name", string),
  Hosts: argument("hosts", strings),
  TLS: block("tls", gatewayTls),
  RequestHeaders: block("request_headers", headerModifiers),
  ResponseHeaders: block("response_headers", headerModifiers),
  MaxConnections: argument("max_connections", optional(integer)),
  MaxPendingRequests: argument("max_pending_requests", optional(integer)),
  MaxConcurrentRequests: argument("max_concurrent_requests", optional(integer)),
});

const ingressListener = schema({
  Port: argument("port", integer),
  Protocol: argument("protocol", string),
  Services: blocks("service", ingressService),
});

const ingress = schema({ TLS: block("tls", gatewayTls), Listeners: blocks("listener", ingressListener) });

const linkedService = schema({
  Name: argument("name", string),
  CAFile: argument("ca_file", string),
  CertFile: argument("cert_file", string),
  KeyFile: argument("key_file", string),
  SNI: argument("sni", string),
});

const terminating = schema({ Services: blocks("service", linkedService) });

const mesh = schema({});

const gateway = schema({
  Proxy: block("proxy", gatewayProxy),
  Ingress: block("ingress", ingress),
  Terminating: block("terminating", terminating),
  Mesh: block("mesh", mesh),
});

const exposePath = schema({
  Path: argument("path", string),
  Protocol: argument("protocol", string),
  LocalPathPort: argument("local_path_port", integer),
  ListenerPort: argument("listener_port", string),
});

const expose = schema({ Paths: blocks("path", exposePath), Path: unset() });

const meshGateway = schema({ Mode: argument("mode", string) });

const upstream = schema({
  DestinationName: argument("destination_name", string),
  DestinationNamespace: argument("destination_namespace", string),
  DestinationPeer: argument("destination_peer", string),
  DestinationPartition: argument("destination_partition", string),
  DestinationType: argument("destination_type", string),
  LocalBindPort: argument("local_bind_port", integer),
  Datacenter: argument("datacenter", string),
  LocalBindAddress: argument("local_bind_address", string),
  LocalBindSocketPath: argument("local_bind_socket_path", string),
  LocalBindSocketMode: argument("local_bind_socket_mode", string),
  MeshGateway: block("mesh_gateway", meshGateway),
  Config: map("config", anyMap),
});

const transparentProxy = schema({
  UID: argument("uid", string),
  OutboundPort: argument("outbound_port", integer),
  ExcludeInboundPorts: argument("exclude_inbound_ports", strings),
  ExcludeOutboundPorts: argument("exclude_outbound_ports", listOf(integer)),
  ExcludeOutboundCIDRs: argument("exclude_outbound_cidrs", strings),
  ExcludeUIDs: argument("exclude_uids", strings),
  NoDNS: argument("no_dns", bool),
});

const proxy = schema({
  LocalServiceAddress: argument("local_service_address", string),
  LocalServicePort: argument("local_service_port", integer),
  Expose: block("expose", expose),
  ExposeConfig: unset(),
  Upstreams: blocks("upstreams", upstream),
  TransparentProxy: block("transparent_proxy", transparentProxy),
  Config: map("config", anyMap),
});

const sidecarService = schema({
  Tags: argument("tags", strings),
  Port: argument("port", string),
  Proxy: block("proxy", proxy),
  DisableDefaultTCPCheck: argument("disable_default_tcp_check", bool),
  Meta: map("meta", stringMap),
});

const sidecarTask = schema({
  Name: argument("name", string),
  Driver: argument("driver", string),
  User: argument("user", string),
  Config: map("config", anyMap),
  Env: map("env", stringMap),
  Resources: block("resources", resources),
  Meta: map("meta", stringMap),
  KillTimeout: argument("kill_timeout", optional(duration)),
  LogConfig: block("logs", log),
  ShutdownDelay: argument("shutdown_delay", optional(duration)),
  KillSignal: argument("kill_signal", string),
  VolumeMounts: blocks("volume_mount", volumeMount),
  Identities: blocks("identity", workloadIdentity),
});

export const connect: Schema = schema({
  Native: argument("native", bool),
  Gateway: block("gateway", gateway),
  SidecarService: block("sidecar_service", sidecarService),
  SidecarTask: block("sidecar_task", sidecarTask),
});
