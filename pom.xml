<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.kagami</groupId>
  <artifactId>kagami</artifactId>
  <version>0.11.0</version>
  <packaging>pom</packaging>
  <name>Kagami</name>
  <description>A standalone Kafka-wire-compatible mirroring broker</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <modules>
    <module>protocol</module>
    <module>log-storage</module>
    <module>raft-lite</module>
    <module>mirror-engine</module>
    <module>broker</module>
    <module>cli</module>
    <module>it-tests</module>
    <module>it-tests/simulation</module>
    <module>it-tests/kafka-suites</module>
    <module>.spotless.xml</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <maven.build.timestamp.format>yyyy-MM-dd'T'HH:mm:ss.SSS'Z'</maven.build.timestamp.format>
    <build.began>${maven.build.timestamp}</build.began>
    <!-- fixed, so that two builds of one commit give the same jars -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <kafka.version>4.4.0</kafka.version>
    <zstd.version>1.6.0-3</zstd.version>
    <lz4.version>1.17.1</lz4.version>
    <snappy.version>1.1.10.13</snappy.version>
    <netty.version>4.2.22.Final</netty.version>
    <chronicle.bytes.version>2026.5</chronicle.bytes.version>
    <micrometer.version>1.18.1</micrometer.version>
    <!-- as micrometer-registry-prometheus needs it -->
    <prometheus.version>1.10.0</prometheus.version>
    <picocli.version>4.7.7</picocli.version>
    <jline.version>4.7.1</jline.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <commons.text.version>1.15.0</commons.text.version>
    <!-- for Commons Text -->
    <commons.lang.version>3.22.0</commons.lang.version>
    <re2j.version>1.9</re2j.version>
    <!-- kafka-clients needs Jackson 2 for OAUTHBEARER, so Jackson 3 would be shipped beside it. -->
    <jackson.version>2.23.1</jackson.version>
    <jose4j.version>0.9.7</jose4j.version>
    <microraft.version>0.9</microraft.version>
    <aws.version>2.61.10</aws.version>
    <!-- for the AWS SDK's apache5-client -->
    <httpclient.version>5.7</httpclient.version>
    <httpcore.version>5.5.1</httpcore.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <junit.version>6.1.3</junit.version>
    <!-- From 1.10 on, jqwik has a clause against use by AI agents, which work on this project. -->
    <jqwik.version>1.9.3</jqwik.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <errorprone.version>2.54.0</errorprone.version>
    <palantir.version>2.103.0</palantir.version>

    <!-- -path: Chronicle's manifest lists jars that are not beside it; -processing: no processor claims JUnit's annotations -->
    <javac.warnings>-Xlint:all,-processing,-path</javac.warnings>

    <!-- .ci/coverage adds its agent here -->
    <coverage.jvm></coverage.jvm>

    <!-- Error Prone and Spotless check the files that have changed since this commit, which has passed them.
         If it is empty or unknown to git, they check all. -->
    <lint.since>57bb60468</lint.since>
    <lint.phase>initialize</lint.phase>

    <!-- Checks for libraries that Kagami does not use, such as Android, AutoValue, Guava, Guice, Joda, JUnit 4, Mockito, Protobuf and Truth.
         They can find nothing, but each one inspects every call. -->
    <errorprone.foreign>
      -Xep:ASTHelpersSuggestions:OFF -Xep:AndroidInjectionBeforeSuper:OFF -Xep:AssistedInjectAndInjectOnSameConstructor:OFF -Xep:AsyncCallableReturnsNull:OFF
      -Xep:AsyncFunctionReturnsNull:OFF -Xep:AutoValueBoxedValues:OFF -Xep:AutoValueBuilderDefaultsInConstructor:OFF -Xep:AutoValueConstructorOrderChecker:OFF
      -Xep:AutoValueFinalMethods:OFF -Xep:AutoValueImmutableFields:OFF -Xep:AutoValueSubclassLeaked:OFF -Xep:BugPatternNaming:OFF -Xep:BundleDeserializationCast:OFF
      -Xep:CacheLoaderNull:OFF -Xep:ChainedAssertionLosesContext:OFF -Xep:CheckNotNullMultipleTimes:OFF -Xep:CloseableProvides:OFF -Xep:CompatibleWithAnnotationMisuse:OFF
      -Xep:CompileTimeConstant:OFF -Xep:DaggerProvidesNull:OFF -Xep:DirectInvocationOnMock:OFF -Xep:DoNotMock:OFF -Xep:DoNotMockAutoValue:OFF
      -Xep:EmptySetMultibindingContributions:OFF -Xep:ExpensiveLenientFormatString:OFF -Xep:ExtendingJUnitAssert:OFF -Xep:FloatingPointAssertionWithinEpsilon:OFF
      -Xep:FloggerArgumentToString:OFF -Xep:FloggerFormatString:OFF -Xep:FloggerLogString:OFF -Xep:FloggerLogVarargs:OFF -Xep:FloggerPerWithoutRateLimit:OFF
      -Xep:FloggerSplitLogStatement:OFF -Xep:FloggerStringConcatenation:OFF -Xep:ForOverride:OFF -Xep:FragmentInjection:OFF -Xep:FragmentNotInstantiable:OFF
      -Xep:FutureTransformAsync:OFF -Xep:FuturesGetCheckedIllegalExceptionType:OFF -Xep:FuzzyEqualsShouldNotBeUsedInEqualsMethod:OFF -Xep:GuiceAssistedInjectScoping:OFF
      -Xep:GuiceAssistedParameters:OFF -Xep:GuiceInjectOnFinalField:OFF -Xep:GuiceNestedCombine:OFF -Xep:IgnoredPureGetter:OFF
      -Xep:InjectInvalidTargetingOnScopingAnnotation:OFF -Xep:InjectMoreThanOneScopeAnnotationOnClass:OFF -Xep:InjectOnBugCheckers:OFF
      -Xep:InjectOnConstructorOfAbstractClass:OFF -Xep:InjectOnMemberAndConstructor:OFF -Xep:InjectScopeAnnotationOnInterfaceOrAbstractClass:OFF
      -Xep:InjectedConstructorAnnotations:OFF -Xep:InlineMeInliner:OFF -Xep:InlineMeSuggester:OFF -Xep:InlineMeValidator:OFF -Xep:IsLoggableTagLength:OFF
      -Xep:JUnit3FloatingPointComparisonWithoutDelta:OFF -Xep:JUnit3TestNotRun:OFF -Xep:JUnit4ClassAnnotationNonStatic:OFF -Xep:JUnit4ClassUsedInJUnit3:OFF
      -Xep:JUnit4EmptyMethods:OFF -Xep:JUnit4SetUpNotRun:OFF -Xep:JUnit4TearDownNotRun:OFF -Xep:JUnit4TestNotRun:OFF -Xep:JUnit4TestsNotRunWithinEnclosed:OFF
      -Xep:JUnitAmbiguousTestClass:OFF -Xep:JUnitParameterMethodNotFound:OFF -Xep:JavaxInjectOnAbstractMethod:OFF -Xep:JavaxInjectOnFinalField:OFF
      -Xep:JodaConstructors:OFF -Xep:JodaDateTimeConstants:OFF -Xep:JodaDurationWithMillis:OFF -Xep:JodaInstantWithMillis:OFF -Xep:JodaNewPeriod:OFF
      -Xep:JodaPlusMinusLong:OFF -Xep:JodaTimeConverterManager:OFF -Xep:JodaToSelf:OFF -Xep:JodaWithDurationAddedLong:OFF -Xep:LenientFormatStringValidation:OFF
      -Xep:LiteByteStringUtf8:OFF -Xep:LiteEnumValueOf:OFF -Xep:LiteProtoToString:OFF -Xep:MemoizeConstantVisitorStateLookups:OFF -Xep:MisformattedTestData:OFF
      -Xep:MislabeledAndroidString:OFF -Xep:MisplacedScopeAnnotations:OFF -Xep:MissingRefasterAnnotation:OFF -Xep:MissingTestCall:OFF -Xep:MixedDescriptors:OFF
      -Xep:MockIllegalThrows:OFF -Xep:MockNotUsedInProduction:OFF -Xep:MockitoUsage:OFF -Xep:MoreThanOneInjectableConstructor:OFF -Xep:MultimapKeys:OFF
      -Xep:OutlineNone:OFF -Xep:OverlappingQualifierAndScopeAnnotation:OFF -Xep:OverridesGuiceInjectableMethod:OFF -Xep:OverridesJavaxInjectableMethod:OFF
      -Xep:ParametersButNotParameterized:OFF -Xep:ParcelableCreator:OFF -Xep:PreconditionsCheckNotNullRepeated:OFF -Xep:PreconditionsInvalidPlaceholder:OFF
      -Xep:PreferInstanceofOverGetKind:OFF -Xep:PrivateSecurityContractProtoAccess:OFF -Xep:ProtoBuilderReturnValueIgnored:OFF -Xep:ProtoDurationGetSecondsGetNano:OFF
      -Xep:ProtoStringFieldReferenceEquality:OFF -Xep:ProtoTimestampGetSecondsGetNano:OFF -Xep:ProtoTruthMixedDescriptors:OFF -Xep:ProtocolBufferOrdinal:OFF
      -Xep:ProvidesMethodOutsideOfModule:OFF -Xep:QualifierOrScopeOnInjectMethod:OFF -Xep:RectIntersectReturnValueIgnored:OFF -Xep:RedundantSetterCall:OFF
      -Xep:RestrictedApi:OFF -Xep:RobolectricShadowDirectlyOn:OFF -Xep:RuleNotRun:OFF -Xep:RxReturnValueIgnored:OFF -Xep:SetUnrecognized:OFF -Xep:ShouldHaveEvenArgs:OFF
      -Xep:StaticMockMember:OFF -Xep:SwigMemoryLeak:OFF -Xep:TestParametersNotInitialized:OFF -Xep:TheoryButNoTheories:OFF -Xep:ThrowIfUncheckedKnownChecked:OFF
      -Xep:ThrowIfUncheckedKnownUnchecked:OFF -Xep:TreeToString:OFF -Xep:TruthAssertExpected:OFF -Xep:TruthConstantAsserts:OFF -Xep:TruthGetOrDefault:OFF
      -Xep:TruthIncompatibleType:OFF -Xep:TypeEquals:OFF -Xep:UnnecessaryAssignment:OFF -Xep:UnnecessaryCheckNotNull:OFF -Xep:UnnecessaryCopy:OFF
      -Xep:UnnecessaryMethodInvocationMatcher:OFF -Xep:UnnecessaryQualifier:OFF -Xep:UseBinds:OFF -Xep:WakelockReleasedDangerously:OFF
    </errorprone.foreign>

    <!-- what Chronicle Bytes needs of the JDK; bin/kagami passes the same -->
    <chronicle.jvm>--add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED</chronicle.jvm>
    <!-- As in bin/kagami. Without these options, Netty uses other buffers than it does in a broker. -->
    <jdk.jvm>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</jdk.jvm>
    <!-- except in the simulation, test JVMs are too short-lived to repay the optimizing compiler -->
    <test.jvm>-XX:TieredStopAtLevel=1</test.jvm>
    <!-- Tests block in the common pool, which has a single thread on two cores. -->
    <pool.jvm>-Djava.util.concurrent.ForkJoinPool.common.parallelism=32</pool.jvm>
    <pages.jvm></pages.jvm>
    <!-- tracks every buffer, but does not record a stack trace for each read and write -->
    <leak.detection>-Dio.netty.leakDetection.level=paranoid -Dio.netty.leakDetection.acquireAndReleaseOnly=true</leak.detection>
    <!-- a module adds its own test flags here -->
    <module.jvm></module.jvm>
    <!-- test JVMs per module; each takes seconds to warm up, so only modules that hold up the build use more -->
    <forkCount>1</forkCount>
    <!-- when the third-party licences, the SBOM and the tarball are made; the launcher's build makes none of them -->
    <release.phase>package</release.phase>
    <!-- the JUnit tag that the quick tier leaves out; see docs/internals/testing.md -->
    <test.excluded.tags>full</test.excluded.tags>
    <!-- whether the tests with the tag "sampled" run all their seeds -->
    <test.full>false</test.full>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.kagami</groupId><artifactId>protocol</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kagami</groupId><artifactId>log-storage</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kagami</groupId><artifactId>raft-lite</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kagami</groupId><artifactId>mirror-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kagami</groupId><artifactId>broker</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kagami</groupId><artifactId>cli</artifactId><version>${project.version}</version></dependency>

      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-bom</artifactId><version>${micrometer.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>bom</artifactId><version>${aws.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-bom</artifactId><version>${testcontainers.version}</version><type>pom</type><scope>import</scope></dependency>

      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <!-- The codecs decompress untrusted batches, so they are updated without waiting for a release of kafka-clients. -->
      <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>${zstd.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>${lz4.version}</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>${snappy.version}</version></dependency>
      <dependency>
        <groupId>net.openhft</groupId><artifactId>chronicle-bytes</artifactId><version>${chronicle.bytes.version}</version>
        <exclusions>
          <!-- reports usage to its vendor -->
          <exclusion><groupId>net.openhft</groupId><artifactId>chronicle-analytics</artifactId></exclusion>
          <!-- native access that mapped files do not need; jffi unpacks a library into the temporary directory -->
          <exclusion><groupId>net.java.dev.jna</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.github.jnr</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>org.ow2.asm</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>net.openhft</groupId><artifactId>chronicle-core</artifactId><version>${chronicle.bytes.version}</version>
        <exclusions>
          <exclusion><groupId>net.openhft</groupId><artifactId>chronicle-analytics</artifactId></exclusion>
          <exclusion><groupId>net.java.dev.jna</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.github.jnr</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>org.ow2.asm</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.microraft</groupId><artifactId>microraft</artifactId><version>${microraft.version}</version>
        <!-- asks for SLF4J 1.7 and runs on 2.0 -->
        <exclusions><exclusion><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></exclusion></exclusions>
      </dependency>
      <!-- Only the synchronous clients are used, and the asynchronous one is built for Netty 4.1. -->
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws.version}</version>
        <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.version}</version>
        <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>sso</artifactId><version>${aws.version}</version>
        <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>ssooidc</artifactId><version>${aws.version}</version>
        <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>signin</artifactId><version>${aws.version}</version>
        <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.apache.httpcomponents.client5</groupId><artifactId>httpclient5</artifactId><version>${httpclient.version}</version></dependency>
      <dependency><groupId>org.apache.httpcomponents.core5</groupId><artifactId>httpcore5</artifactId><version>${httpcore.version}</version></dependency>
      <dependency><groupId>org.bitbucket.b_c</groupId><artifactId>jose4j</artifactId><version>${jose4j.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-reader</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-terminal</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-terminal-jni</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-text</artifactId><version>${commons.text.version}</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>${commons.lang.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>

      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${jqwik.version}</version></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik-api</artifactId><version>${jqwik.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <!-- every module tests with the same tools -->
  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration><archive><manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest></archive></configuration>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version>
          <configuration>
            <!-- javac runs in Maven's JVM; .mvn/jvm.config exports the packages that Error Prone needs -->
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>${javac.warnings}</arg>
              <arg>-Werror</arg>
              <!-- Linking the default invokedynamic concatenations takes a noticeable part of a cold start. -->
              <arg>-XDstringConcat=inline</arg>
              <arg>-XDcompilePolicy=simple</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <!-- IfChainToSwitch and UnnamedVariable only prefer a newer syntax. -->
              <arg>-Xplugin:ErrorProne -Xep:FutureReturnValueIgnored:OFF -Xep:MissingSummary:OFF -Xep:UnusedVariable:ERROR -Xep:UnusedMethod:ERROR -Xep:MissingOverride:ERROR -Xep:EqualsGetClass:ERROR -Xep:IntLongMath:ERROR -Xep:DefaultCharset:ERROR -Xep:CatchAndPrintStackTrace:ERROR -Xep:ReferenceEquality:ERROR -Xep:ThreadJoinLoop:ERROR -Xep:NarrowingCompoundAssignment:ERROR -Xep:StringSplitter:OFF -Xep:IfChainToSwitch:OFF -Xep:UnnamedVariable:OFF ${errorprone.foreign} -XepExcludedPaths:.*/target/generated-.*|.*/(${lint.skipped})\.java</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
            </annotationProcessorPaths>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <!-- seeds are fixed, so jqwik needs no database of failures, which several JVMs would write.
                 Surefire can report success for a JVM that ran out of memory and skipped its remaining classes, unless that JVM exits. -->
            <argLine>${coverage.jvm} ${chronicle.jvm} ${jdk.jvm} -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError ${pages.jvm} ${test.jvm} ${pool.jvm} ${module.jvm} ${leak.detection} -Dtest.full=${test.full} -Djqwik.database=</argLine>
            <excludedGroups>${test.excluded.tags}</excludedGroups>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
          <configuration>
            <java>
              <!-- also removes unused imports -->
              <palantirJavaFormat><version>${palantir.version}</version></palantirJavaFormat>
              <importOrder/>
              <trimTrailingWhitespace/>
              <endWithNewline/>
            </java>
          </configuration>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version></plugin>
        <!-- It warns of every Maven property when it exports its own, so .mvn/jvm.config shows only its errors. -->
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>buildnumber-maven-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>license-maven-plugin</artifactId><version>2.11.0</version></plugin>
        <plugin><groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId><version>2.9.3</version></plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>files-to-lint</id>
            <phase>${lint.phase}</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <exportAntProperties>true</exportAntProperties>
              <target>
                <exec executable="${maven.multiModuleProjectDirectory}/.ci/changed" failifexecutionfails="false"
                      outputproperty="changed.files" errorproperty="changed.error" resultproperty="changed.status">
                  <arg value="${lint.since}"/>
                </exec>
                <condition property="lint.files" value="${changed.files}" else=".*"><equals arg1="${changed.status}" arg2="0"/></condition>
                <exec executable="${maven.multiModuleProjectDirectory}/.ci/changed" failifexecutionfails="false"
                      outputproperty="unchanged.files" errorproperty="unchanged.error" resultproperty="unchanged.status">
                  <arg value="${lint.since}"/>
                  <arg value="--invert"/>
                </exec>
                <condition property="lint.skipped" value="${unchanged.files}" else=""><equals arg1="${unchanged.status}" arg2="0"/></condition>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>house-rules</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>3.10</version></requireMavenVersion>
                <requireJavaVersion><version>25</version></requireJavaVersion>
                <requirePluginVersions><phases>clean,verify</phases></requirePluginVersions>
                <dependencyConvergence/>
                <bannedDependencies>
                  <searchTransitive>true</searchTransitive>
                  <excludes>
                    <exclude>net.openhft:chronicle-analytics</exclude>
                    <exclude>org.lz4:lz4-java</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>honest-poms</id>
            <phase>verify</phase>
            <goals><goal>analyze-only</goal></goals>
            <configuration>
              <failOnWarning>true</failOnWarning>
              <ignoreNonCompile>true</ignoreNonCompile>
              <ignoredUsedUndeclaredDependencies>
                <!-- parts of the junit-jupiter and jqwik aggregates -->
                <ignoredUsedUndeclaredDependency>org.junit.jupiter:*</ignoredUsedUndeclaredDependency>
                <ignoredUsedUndeclaredDependency>net.jqwik:*</ignoredUsedUndeclaredDependency>
                <!-- comes with logback-classic; tests read what was logged -->
                <ignoredUsedUndeclaredDependency>ch.qos.logback:logback-core</ignoredUsedUndeclaredDependency>
              </ignoredUsedUndeclaredDependencies>
              <ignoredNonTestScopedDependencies>
                <!-- logback-classic needs it at run time -->
                <ignoredNonTestScopedDependency>ch.qos.logback:logback-core</ignoredNonTestScopedDependency>
              </ignoredNonTestScopedDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Huge pages save CPU time, as in .mvn/jvm.config. Only Linux knows the option, and a JVM warns if the kernel has disabled them. -->
      <id>huge-pages</id>
      <activation><file><exists>/sys/kernel/mm/transparent_hugepage/enabled</exists></file></activation>
      <properties><pages.jvm>-XX:+UseTransparentHugePages -Xlog:pagesize=off</pages.jvm></properties>
    </profile>
    <profile>
      <id>full</id>
      <!-- also active with -Dtest, so that a named test runs whatever its tier -->
      <activation><property><name>test</name></property></activation>
      <properties><test.excluded.tags></test.excluded.tags><test.full>true</test.full></properties>
    </profile>
    <profile>
      <!-- The launcher's build. It has its own directory, because a later build would not lint classes that are up to date. -->
      <id>unlinted</id>
      <properties>
        <unlinted.directory>unlinted</unlinted.directory>
        <javac.warnings>-Xlint:none</javac.warnings>
        <release.phase>none</release.phase>
        <lint.phase>none</lint.phase>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
      <build>
        <directory>${project.basedir}/target/${unlinted.directory}</directory>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.self="override"><arg>${javac.warnings}</arg><arg>-XDstringConcat=inline</arg></compilerArgs>
              <annotationProcessorPaths combine.self="override"/>
              <proc>none</proc>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
