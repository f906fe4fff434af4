# Gitea, with the traits of its official image. build-main.ts builds it.
FROM scratch AS amd64
ADD --link base.tar /
RUN echo 'deb [trusted=yes] file:/mirror ./' >/etc/apt/sources.list
RUN --mount=from=mirror,target=/mirror apt-get -qq update && apt-get -qq install --no-install-recommends gosu passwd
RUN groupadd --gid 1000 git && useradd --gid git --uid 1000 --home-dir /data/git --shell /bin/bash git
RUN --mount=from=mirror,target=/mirror apt-get -qq install --no-install-recommends curl git
RUN mkdir -p /data/gitea/conf /data/git && touch /data/gitea/conf/outdated.ini /data/deleted
# Deletes files of lower layers, and replaces a directory of one. The entry point fails if a new volume has what is gone.
RUN rm -r /etc/apt/sources.list /var/lib/apt/lists/* /data/deleted /data/gitea/conf && mkdir /data/gitea/conf
COPY gitea/app.ini /data/gitea/conf/
VOLUME /data
ARG PROGRAM
COPY --chmod=755 $PROGRAM /usr/local/bin/gitea
COPY --chmod=755 gitea/entrypoint /usr/bin/
ENV USER=git GITEA_CUSTOM=/data/gitea GITEA_WORK_DIR=/data/gitea
ENTRYPOINT ["/usr/bin/entrypoint"]
CMD ["gitea", "web"]
HEALTHCHECK --start-period=5m --start-interval=1s CMD ["curl", "--fail", "--silent", "http://localhost:3000/api/healthz"]
STOPSIGNAL SIGINT
EXPOSE 22 3000

# No program of this architecture can run in the build, so a node that takes the wrong image fails.
FROM scratch AS arm64
COPY gitea/entrypoint /

FROM $TARGETARCH
