// SPDX-License-Identifier: MIT
// A Raft with a key-value store, whose nodes use HTTP with keep-alive.
//
//     node kv_raft.js HOST:PORT PEER,PEER,..
//
// Clients use PUT and GET /kv/KEY, and a node that does not lead answers 421. BUG plants a mistake:
//   stale    the leader answers a read from its own store
//   short    a vote ignores the candidate's log
//   nosync   a change of the log is not synced
'use strict';
const fs = require('fs');
const http = require('http');

const HEARTBEAT_MS = 100;
const TIMEOUT_MS = 500;

const me = process.argv[2];
const peers = process.argv[3].split(',').filter(peer => peer !== '');
const bug = process.env.BUG;
const agent = new http.Agent({keepAlive: true});

const state = fs.existsSync('state') ? JSON.parse(fs.readFileSync('state'))
                                     : {term: 0, vote: null, log: [{term: 0}]};
const store = new Map();
const waiting = new Map(); // by index, the term of an entry and the response for its client
let role = 'follower';
let commit = 0;
let followers = new Map(); // of a leader: next, match and isBusy for each peer
let timer;

const lastIndex = () => state.log.length - 1;
const isMajority = count => 2 * count > peers.length + 1;

function sync(path) {
  const fd = fs.openSync(path, 'r');
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

function save(isOfLog) {
  const fd = fs.openSync('new', 'w');
  fs.writeSync(fd, JSON.stringify(state));
  if (!(isOfLog && bug === 'nosync')) {
    fs.fsyncSync(fd);
  }
  fs.closeSync(fd);

  fs.renameSync('new', 'state');
  sync('.');
}

function setTimer(action, ms) {
  clearTimeout(timer);
  timer = setTimeout(action, ms);
}

const awaitLeader = () => setTimer(campaign, TIMEOUT_MS * (1 + Math.random()));

function seeTerm(term) {
  if (term <= state.term) {
    return;
  }

  if (role === 'leader') {
    awaitLeader();
  }
  role = 'follower';
  Object.assign(state, {term, vote: null});
  save();
}

function readBody(stream, done) {
  let text = '';
  stream.on('data', data => text += data).on('error', () => {}).on('end', () => done(text));
}

// `done` gets only a reply of the same term. `always` also runs after a failure.
function call(peer, path, message, done, always = () => {}) {
  const options = {method: 'POST', agent, timeout: TIMEOUT_MS - HEARTBEAT_MS};
  const request = http.request(`http://${peer}/${path}`, options, response => {
    readBody(response, text => {
      const reply = JSON.parse(text);
      seeTerm(reply.term);
      if (state.term === message.term) {
        done(reply);
      }
    });
  });

  request.on('timeout', () => request.destroy()).on('error', () => {}).on('close', always);
  request.end(JSON.stringify(message));
}

function campaign() {
  role = 'candidate';
  Object.assign(state, {term: state.term + 1, vote: me});
  save();
  awaitLeader();

  let votes = 0;
  const count = reply => {
    if (role === 'candidate' && reply.voteGranted && isMajority(++votes)) {
      lead();
    }
  };

  const message = {term: state.term, candidateId: me, lastLogIndex: lastIndex(),
                   lastLogTerm: state.log[lastIndex()].term};
  peers.forEach(peer => call(peer, 'requestVote', message, count));
  count({voteGranted: true});
}

function lead() {
  role = 'leader';
  followers = new Map(peers.map(peer => [peer, {next: lastIndex() + 1, match: 0, isBusy: false}]));
  propose({});
  beat();
}

function beat() {
  setTimer(beat, HEARTBEAT_MS);
  peers.forEach(replicate);
}

function propose(command) {
  state.log.push({term: state.term, ...command});
  save(true);
  peers.forEach(replicate);
  countCopies(lastIndex());
}

// Each peer has one request at a time. After a reply, the next one follows if entries are missing.
function replicate(peer) {
  const follower = followers.get(peer);
  if (role !== 'leader' || follower.isBusy) {
    return;
  }

  const prev = follower.next - 1;
  const entries = state.log.slice(prev + 1);
  const message = {term: state.term, leaderId: me, prevLogIndex: prev,
                   prevLogTerm: state.log[prev].term, entries, leaderCommit: commit};
  let hasReply = false;

  follower.isBusy = true;
  call(peer, 'appendEntries', message, reply => {
    hasReply = true;
    if (reply.success) {
      follower.match = prev + entries.length;
      follower.next = follower.match + 1;
      countCopies(follower.match);
    } else {
      follower.next = Math.max(prev >> 1, 1);
    }
  }, () => {
    follower.isBusy = false;
    if (hasReply && follower.match < lastIndex()) {
      replicate(peer);
    }
  });
}

function countCopies(index) {
  const copies = 1 + [...followers.values()].filter(follower => follower.match >= index).length;
  if (state.log[index].term === state.term && isMajority(copies)) {
    apply(index);
  }
}

function answerFromStore(key, response) {
  response.statusCode = store.has(key) ? 200 : 404;
  response.end(store.get(key));
}

function apply(index) {
  while (commit < index) {
    const entry = state.log[++commit];
    const client = waiting.get(commit);
    waiting.delete(commit);
    if ('value' in entry) {
      store.set(entry.key, entry.value);
    }

    if (client?.term === entry.term) {
      answerFromStore(entry.key, client.response);
    } else {
      client?.response.destroy();
    }
  }
}

function requestVote(request) {
  const lastTerm = state.log[lastIndex()].term;
  const isUpToDate = bug === 'short' || request.lastLogTerm > lastTerm ||
                     (request.lastLogTerm === lastTerm && request.lastLogIndex >= lastIndex());
  const isFree = request.term === state.term && [null, request.candidateId].includes(state.vote);

  if (isFree && isUpToDate) {
    state.vote = request.candidateId;
    save();
    awaitLeader();
  }
  return {term: state.term, voteGranted: isFree && isUpToDate};
}

function appendEntries(request) {
  const {prevLogIndex: prev, entries} = request;
  if (request.term < state.term) {
    return {term: state.term, success: false};
  }

  role = 'follower';
  awaitLeader();
  if (state.log[prev]?.term !== request.prevLogTerm) {
    return {term: state.term, success: false};
  }

  // Only a conflict cuts the log: a late request must not remove newer entries.
  const first = entries.findIndex((entry, i) => state.log[prev + 1 + i]?.term !== entry.term);
  if (first >= 0) {
    state.log = state.log.slice(0, prev + 1 + first).concat(entries.slice(first));
    save(true);
  }

  apply(Math.min(request.leaderCommit, prev + entries.length));
  return {term: state.term, success: true};
}

function serve(request, response, text) {
  const handle = {'/requestVote': requestVote, '/appendEntries': appendEntries}[request.url];
  const key = request.url.slice('/kv/'.length);

  if (handle) {
    const message = JSON.parse(text);
    seeTerm(message.term);
    response.end(JSON.stringify(handle(message)));
  } else if (role !== 'leader') {
    response.statusCode = 421;
    response.end();
  } else if (request.method === 'GET' && bug === 'stale') {
    answerFromStore(key, response);
  } else {
    waiting.set(lastIndex() + 1, {term: state.term, response});
    propose(request.method === 'PUT' ? {key, value: text} : {key});
  }
}

const [host, port] = me.split(':');
http.createServer((request, response) => readBody(request, text => serve(request, response, text)))
  .listen(Number(port), host);

// A crash may have left the rename unsynced, and replies will depend on that file.
sync('.');
awaitLeader();
