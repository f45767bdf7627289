# Definitions of custom resources, and objects of theirs.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: schemas.defined.example.com}
spec:
  group: defined.example.com
  scope: Cluster
  names: {plural: schemas, kind: Schema}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-validations: [{rule: 'true'}]
        properties:
          ports:
            type: array
            x-kubernetes-list-type: map
            x-kubernetes-list-map-keys: [name]
            items: {type: object, required: [name], properties: {name: {type: string}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gadgets.defined.example.com}
spec:
  group: defined.example.com
  scope: Namespaced
  names: {plural: gadgets, kind: Gadget, shortNames: [gd]}
  versions:
  - name: v1
    served: true
    storage: true
    deprecated: true
    deprecationWarning: old
    subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
    additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.replicas}]
    selectableFields: [{jsonPath: .colour}]
    schema: {openAPIV3Schema: {type: object, nullable: false, properties: {colour: {type: string}}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: converts.defined.example.com}
spec:
  group: defined.example.com
  scope: Namespaced
  names: {plural: converts, kind: Convert}
  conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: none, name: none}}}}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: shaped.example.com/v1
kind: Widget
metadata: {name: plain}
spec:
  size: 3
  colour: red
  name: abc
  ports: [{name: a, port: 80}]
  tags: [a]
  limits: {a: 1}
  inner: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
status: {replicas: 1}
compare:
  needs:
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: widgets.shaped.example.com}
    spec:
      group: shaped.example.com
      scope: Namespaced
      names: {plural: widgets, kind: Widget}
      versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.replicas}}
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec:
                type: object
                required: [size]
                x-kubernetes-validations: [{rule: self.size != 101, message: not that size}]
                properties:
                  size: {type: integer, minimum: 1, maximum: 1000}
                  even: {type: integer, multipleOf: 2, format: int32}
                  share: {type: number, minimum: 0, exclusiveMinimum: true}
                  colour: {type: string, enum: [red, green], default: green}
                  name: {type: string, pattern: '^[a-z]+$', minLength: 2, maxLength: 63}
                  fixed: {type: string, default: a, maxLength: 300, x-kubernetes-validations: [{rule: self == oldSelf}]}
                  maybe: {type: string, nullable: true}
                  enabled: {type: boolean}
                  since: {type: string, format: date-time}
                  blob: {type: string, format: byte}
                  host: {type: string, format: hostname}
                  hostIP: {type: string, format: ipv4}
                  cidr: {type: string, format: cidr}
                  link: {type: string, format: uri}
                  wait: {type: string, format: duration}
                  shortName: {type: string, format: k8s-short-name}
                  longName: {type: string, format: k8s-long-name}
                  port: {x-kubernetes-int-or-string: true}
                  free: {type: object, x-kubernetes-preserve-unknown-fields: true}
                  inner: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
                  tags: {type: array, x-kubernetes-list-type: set, minItems: 1, maxItems: 8, items: {type: string}}
                  limits: {type: object, maxProperties: 1, additionalProperties: {type: integer}}
                  either:
                    type: object
                    properties: {a: {type: string}, b: {type: string}}
                    oneOf: [{required: [a]}, {required: [b]}]
                  ports:
                    type: array
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [name]
                    items: {type: object, required: [name], properties: {name: {type: string}, port: {type: integer, default: 80}}}
              status:
                type: object
                properties: {replicas: {type: integer}, phase: {type: string, enum: [Up, Down]}}
