/** Renders the Helm chart, and describes the parts of its resources that the harness acts on. */
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { runProgram } from '../../support/run-program';

export const RELEASE = 'pay';
export const NAMESPACE = 'money';
/** The domain of the Services in the namespace. */
export const DOMAIN = `${NAMESPACE}.svc.cluster.local`;
/** What the kubelet writes into resolv.conf. */
export const RESOLVER = [`search ${DOMAIN} svc.cluster.local cluster.local`, 'options ndots:5'];

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string | number; readonly scheme?: string };
  readonly initialDelaySeconds?: number;
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
  readonly failureThreshold?: number;
}

export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly secretKeyRef?: { readonly name: string; readonly key: string };
  };
}

export interface PodContainer {
  readonly name: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly Variable[];
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[];
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly lifecycle?: unknown;
}

export interface PodVolume {
  readonly name: string;
  readonly emptyDir?: unknown;
  readonly secret?: { readonly secretName: string; readonly defaultMode?: number };
}

export interface PodSpec {
  readonly terminationGracePeriodSeconds: number;
  readonly securityContext: { readonly runAsUser: number; readonly fsGroup: number };
  readonly initContainers?: readonly PodContainer[];
  readonly containers: readonly [PodContainer, ...PodContainer[]];
  readonly volumes: readonly PodVolume[];
}

export interface StatefulSet {
  readonly kind: 'StatefulSet';
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly minReadySeconds?: number;
    readonly persistentVolumeClaimRetentionPolicy?: { readonly whenScaled?: string };
    readonly template: { readonly spec: PodSpec };
  };
}

export interface Service {
  readonly kind: 'Service';
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly clusterIP?: string;
    readonly publishNotReadyAddresses?: boolean;
    readonly ports: readonly { readonly name: string; readonly port: number }[];
  };
}

export interface Chart {
  readonly statefulSet: StatefulSet;
  /** The Service that names the pods. */
  readonly peerService: Service;
  readonly clientService: Service;
}

/** @param values in the form of `helm --set` */
export async function renderChart(checkout: string, values: readonly string[]): Promise<Chart> {
  const args = ['template', RELEASE, join(checkout, 'deploy', 'helm'), '--namespace', NAMESPACE];
  const rendered = await runProgram('helm', [...args, ...values.flatMap((value) => ['--set', value])], {
    cwd: checkout,
  });
  // Kubernetes reads YAML 1.1, in which a file mode such as 0440 is octal.
  const resources = parseAllDocuments(rendered, { version: '1.1' }).map(
    (document) => document.toJS() as StatefulSet | Service | null,
  );
  const statefulSet = resources.find((resource) => resource?.kind === 'StatefulSet');
  const services = resources.filter((resource) => resource?.kind === 'Service');
  const peerService = services.find(({ metadata }) => metadata.name === statefulSet?.spec.serviceName);
  const clientService = services.find(({ spec }) => spec.clusterIP !== 'None');
  if (!statefulSet || !peerService || !clientService) throw new Error('The chart lacks its StatefulSet or a Service.');
  return { statefulSet, peerService, clientService };
}
