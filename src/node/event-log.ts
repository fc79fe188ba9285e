import pretty from 'pino-pretty';
import pino, { type Logger } from 'pino';
import { redactJson } from '../platform/redact';
import type { NodeConfig } from './config/node-config';

/** Logs to stderr, as JSON or in a human-readable format. Standard output is reserved for the results of commands. */
export function nodeLogger(config: Pick<NodeConfig, 'logLevel' | 'logFormat' | 'nodeName'>): Logger {
  const options = {
    level: config.logLevel,
    base: { node: config.nodeName },
    timestamp: pino.stdTimeFunctions.isoTime,
    // Redact every line, because errors from libraries may quote URLs that contain credentials.
    hooks: { streamWrite: redactJson },
  };
  if (config.logFormat === 'json') return pino(options, pino.destination({ dest: 2, sync: false, minLength: 0 }));
  // Write synchronously. A transport in another thread could lose the last line before an exit, and that line is often
  // the most important one.
  return pino({ ...options, base: null }, prettyStream());
}

function prettyStream(): pino.DestinationStream {
  return pretty({
    colorize: process.stderr.isTTY,
    destination: 2,
    sync: true,
    translateTime: 'SYS:HH:MM:ss.l',
    ignore: 'pid,hostname',
  });
}
