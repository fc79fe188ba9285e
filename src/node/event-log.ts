import { prettyFactory } from 'pino-pretty';
import pino, { type Logger } from 'pino';
import { redactJson } from '../platform/redact';
import type { NodeConfig } from './config/node-config';
import { LogOutput } from './log-output';

const STDERR = 2;

/** Logs to stderr, as JSON or in a human-readable format. Standard output is reserved for the results of commands. */
export function nodeLogger(config: Pick<NodeConfig, 'logLevel' | 'logFormat' | 'nodeName'>): {
  readonly log: Logger;
  readonly output: Pick<LogOutput, 'droppedLines'>;
} {
  const output: LogOutput = new LogOutput(STDERR, (lines) =>
    log.warn({ lines }, 'log lines were dropped, because stderr could not be written'),
  );
  process.on('exit', () => output.flushSync());
  const options = {
    level: config.logLevel,
    base: { node: config.nodeName },
    timestamp: pino.stdTimeFunctions.isoTime,
    // Redact every line, because errors from libraries may quote URLs that contain credentials.
    hooks: { streamWrite: redactJson },
  };
  const log: Logger =
    config.logFormat === 'json' ? pino(options, output) : pino({ ...options, base: null }, prettyStream(output));
  return { log, output };
}

function prettyStream(output: LogOutput): pino.DestinationStream {
  const format = prettyFactory({
    colorize: process.stderr.isTTY,
    translateTime: 'SYS:HH:MM:ss.l',
    ignore: 'pid,hostname',
  });
  return { write: (line) => output.write(format(line)) };
}
