/** The types of apiextensions/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const apiextensionsV1: string = String.raw`
ConversionRequest
 uid 1 string required
 desiredAPIVersion 2 string required
 objects 3 []RawExtension required atomic
ConversionResponse
 uid 1 string required
 convertedObjects 2 []RawExtension required atomic
 result 3 meta.v1.Status required
ConversionReview object
 request 1 *ConversionRequest
 response 2 *ConversionResponse
CustomResourceColumnDefinition
 name 1 string required
 type 2 string required
 format 3 string
 description 4 string
 priority 5 int32
 jsonPath 6 string required
CustomResourceConversion
 strategy 1 string required
 webhook 2 *WebhookConversion
CustomResourceDefinition object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 CustomResourceDefinitionSpec required
 status 3 CustomResourceDefinitionStatus always
CustomResourceDefinitionCondition
 type 1 string required
 status 2 string required
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
 observedGeneration 6 int64
CustomResourceDefinitionList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CustomResourceDefinition required
CustomResourceDefinitionNames
 plural 1 string required
 singular 2 string
 shortNames 3 []string atomic
 kind 4 string required
 listKind 5 string
 categories 6 []string atomic
CustomResourceDefinitionSpec
 group 1 string required
 names 3 CustomResourceDefinitionNames required
 scope 4 string required
 versions 7 []CustomResourceDefinitionVersion required atomic
 conversion 9 *CustomResourceConversion
 preserveUnknownFields 10 bool
CustomResourceDefinitionStatus
 conditions 1 []CustomResourceDefinitionCondition always map(type)
 acceptedNames 2 CustomResourceDefinitionNames always
 storedVersions 3 []string always atomic
 observedGeneration 4 int64
CustomResourceDefinitionVersion
 name 1 string required
 served 2 bool required
 storage 3 bool required
 deprecated 7 bool
 deprecationWarning 8 *string
 schema 4 *CustomResourceValidation
 subresources 5 *CustomResourceSubresources
 additionalPrinterColumns 6 []CustomResourceColumnDefinition atomic
 selectableFields 9 []SelectableField atomic
CustomResourceSubresourceScale
 specReplicasPath 1 string required
 statusReplicasPath 2 string required
 labelSelectorPath 3 *string
CustomResourceSubresourceStatus
CustomResourceSubresources
 status 1 *CustomResourceSubresourceStatus
 scale 2 *CustomResourceSubresourceScale
CustomResourceValidation
 openAPIV3Schema 1 *JSONSchemaProps
ExternalDocumentation
 description 1 string
 url 2 string
FieldValueErrorReason = FieldValueDuplicate|FieldValueForbidden|FieldValueInvalid|FieldValueRequired
JSONSchemaProps
 id 1 string
 $schema 2 string
 $ref 3 *string
 description 4 string
 type 5 string
 format 6 string
 title 7 string
 default 8 *JSON
 maximum 9 *float64
 exclusiveMaximum 10 bool
 minimum 11 *float64
 exclusiveMinimum 12 bool
 maxLength 13 *int64
 minLength 14 *int64
 pattern 15 string
 maxItems 16 *int64
 minItems 17 *int64
 uniqueItems 18 bool
 multipleOf 19 *float64
 enum 20 []JSON atomic
 maxProperties 21 *int64
 minProperties 22 *int64
 required 23 []string atomic
 items 24 *JSONSchemaPropsOrArray
 allOf 25 []JSONSchemaProps atomic
 oneOf 26 []JSONSchemaProps atomic
 anyOf 27 []JSONSchemaProps atomic
 not 28 *JSONSchemaProps
 properties 29 {}JSONSchemaProps
 additionalProperties 30 *JSONSchemaPropsOrBool
 patternProperties 31 {}JSONSchemaProps
 dependencies 32 {}JSONSchemaPropsOrStringArray
 additionalItems 33 *JSONSchemaPropsOrBool
 definitions 34 {}JSONSchemaProps
 externalDocs 35 *ExternalDocumentation
 example 36 *JSON
 nullable 37 bool
 x-kubernetes-preserve-unknown-fields 38 *bool
 x-kubernetes-embedded-resource 39 bool
 x-kubernetes-int-or-string 40 bool
 x-kubernetes-list-map-keys 41 []string atomic
 x-kubernetes-list-type 42 *string
 x-kubernetes-map-type 43 *string
 x-kubernetes-validations 44 []ValidationRule map(rule) merge(rule)
SelectableField
 jsonPath 1 string required
ServiceReference
 namespace 1 string required
 name 2 string required
 path 3 *string
 port 4 *int32
ValidationRule
 rule 1 string required
 message 2 string
 messageExpression 3 string
 reason 4 *FieldValueErrorReason
 fieldPath 5 string
 optionalOldSelf 6 *bool
WebhookClientConfig
 url 3 *string
 service 1 *ServiceReference
 caBundle 2 bytes
WebhookConversion
 clientConfig 2 *WebhookClientConfig
 conversionReviewVersions 3 []string required atomic
`;
