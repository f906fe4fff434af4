/** The types of certificates/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const certificatesV1: string = String.raw`
CertificateSigningRequest object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 CertificateSigningRequestSpec required
 status 3 CertificateSigningRequestStatus always
CertificateSigningRequestCondition
 type 1 string required
 status 6 string required
 reason 2 string
 message 3 string
 lastUpdateTime 4 Time always
 lastTransitionTime 5 Time always
CertificateSigningRequestList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CertificateSigningRequest required
CertificateSigningRequestSpec
 request 1 bytes required
 signerName 7 string required
 expirationSeconds 8 *int32
 usages 5 []KeyUsage atomic
 username 2 string
 uid 3 string
 groups 4 []string atomic
 extra 6 {}items:[]string
CertificateSigningRequestStatus
 conditions 1 []CertificateSigningRequestCondition map(type)
 certificate 2 bytes
ClusterTrustBundle object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ClusterTrustBundleSpec required
ClusterTrustBundleList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ClusterTrustBundle required
ClusterTrustBundleSpec
 signerName 1 string
 trustBundle 2 string required
KeyUsage = any|cert sign|client auth|code signing|content commitment|crl sign|data encipherment|decipher only|digital signature|email protection|encipher only|ipsec end system|ipsec tunnel|ipsec user|key agreement|key encipherment|microsoft sgc|netscape sgc|ocsp signing|s/mime|server auth|signing|timestamping
PodCertificateRequest object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PodCertificateRequestSpec required
 status 3 PodCertificateRequestStatus always
PodCertificateRequestList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PodCertificateRequest required
PodCertificateRequestSpec
 signerName 1 string required
 podName 2 string required
 podUID 3 string required
 serviceAccountName 4 string required
 serviceAccountUID 5 string required
 nodeName 6 string required
 nodeUID 7 string required
 maxExpirationSeconds 8 *int32 default=86400
 stubPKCS10Request 12 bytes required
 unverifiedUserAnnotations 11 {}string
PodCertificateRequestStatus
 conditions 1 []meta.v1.Condition map(type) merge(type)
 certificateChain 2 string
 notBefore 4 *Time
 beginRefreshAt 5 *Time
 notAfter 6 *Time
`;
